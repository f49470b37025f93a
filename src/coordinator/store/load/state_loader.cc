#include "coordinator/store/load/state_loader.h"

#include <algorithm>
#include <filesystem>
#include <sstream>
#include <system_error>
#include <utility>

#include "base/error.h"
#include "base/number.h"
#include "coordinator/store/files/file_identity.h"
#include "coordinator/store/files/sealed_file.h"
#include "coordinator/store/fit_files.h"
#include "coordinator/store/identity.h"
#include "coordinator/store/load/disk_check.h"
#include "coordinator/store/own_folder.h"
#include "coordinator/store/sqlite/sqlite_session.h"

namespace gradmill::coordinator {
namespace {

constexpr std::uint64_t kIdentityBytesMax = 4096;

std::uint64_t number_of(const std::string& text) {
  const auto number = parse_integer<std::uint64_t>(text);
  if (!number) {
    throw Damage("its meta table contains an invalid number");
  }
  return *number;
}

std::string value_of(const std::map<std::string, std::string>& meta, const std::string& name) {
  const auto found = meta.find(name);
  if (found == meta.end()) {
    throw Damage("its meta table has no " + name);
  }
  return found->second;
}

/// Nothing there is that of folders of earlier programs.
SchedulingMode scheduling_in(const std::map<std::string, std::string>& meta) {
  const auto found = meta.find("scheduling");
  if (found == meta.end()) {
    return SchedulingMode::kGlobal;
  }
  const std::optional<SchedulingMode> mode = scheduling_mode(found->second);
  if (!mode) {
    throw Damage("its meta table contains an invalid scheduling mode");
  }
  return *mode;
}

void check_format(const std::string& root, std::uint64_t format) {
  if (format > kStateFormat) {
    throw invalid_input(
        "the state directory " + root + " has format version " + std::to_string(format) +
        ", but this gradmill supports only versions up to " + std::to_string(kStateFormat) +
        "; upgrade gradmill, or use another --state-dir");
  }
}

/// Its jobs go on with the arithmetic that they began with.
void check_kernel(const std::string& root, const std::string& kernel) {
  const std::string chosen(ml::name_of(ml::chosen_kernel()));
  if (kernel != chosen) {
    throw invalid_input("the state directory " + root + " was created with --kernel " + kernel +
                        ", but the coordinator was started with " + chosen +
                        "; start with --kernel " + kernel + ", or use another --state-dir");
  }
}

}  // namespace

LoadedState StateLoader::load(std::uint32_t keep_jobs) {
  read_identity();
  move_companions_aside();
  make_private(paths_);
  FileBatch folders(files_);
  folders.make_folder(paths_.jobs());
  folders.make_folder(paths_.shards());
  folders.make_folder(paths_.models());
  if (!is_there(paths_.identity()) && !is_there(paths_.database())) {
    // Before anything else that is hard to tell from files of others, if the next start has to.
    folders.add(
        paths_.identity(),
        identity_file(
            0, {.coordinator = "", .kernel = std::string(ml::name_of(ml::chosen_kernel()))}));
  }
  folders.apply();
  read_folders();
  models_.find();
  members_ = read_members(paths_);
  loaded_.index.next_number = std::max(loaded_.index.next_number, models_.next_number());
  read_database();
  require_disks(paths_, content_);
  batch_ = std::make_unique<FileBatch>(files_);
  commit_ = loaded_.index.commits + 1;
  for (auto& [definition, progress] : content_.jobs) {
    recover(definition, std::move(progress));
  }
  models_.recover(content_, commit_, *batch_, loaded_);
  find_last_copies();
  recover_members();
  remember_keep_jobs(keep_jobs);
  write();
  tidy();
  return std::move(loaded_);
}

void StateLoader::read_identity() {
  if (!is_there(paths_.identity())) {
    return;
  }
  try {
    const auto bytes = read_if_there(paths_.identity(), kIdentityBytesMax);
    const auto sealed = bytes ? unseal(*bytes, FileKind::kIdentity, 1) : std::nullopt;
    const Identity identity = identity_of(sealed ? sealed->sections[0] : std::string_view{});
    check_format(paths_.root(), identity.format);
    check_kernel(paths_.root(), identity.kernel);
    loaded_.state.coordinator = identity.coordinator;
    loaded_.state.keep_jobs = identity.keep_jobs;
    owner_ = identity.coordinator;
    epoch_before_ = identity.epoch;
    last_start_ = sealed->commit;
    is_copy_ = !identity.folder.empty() && identity.folder != birth_of(paths_.lock());
  } catch (const Damage&) {
    note("the identity file was damaged and has been recreated");
  }
}

void StateLoader::read_folders() {
  for (FoundJob& found : find_jobs(paths_)) {
    Folder folder;
    folder.definition = read_definition(found.path);
    if (folder.definition && !is_folder_of(found, folder.definition->value)) {
      folder.is_copy = true;
      folder.definition.reset();
    }
    folder.state = read_state(found.path, found.number);
    loaded_.index.next_number = std::max(loaded_.index.next_number, found.number + 1);
    folder.found = std::move(found);
    const auto [known, is_new] = folders_.try_emplace(folder.found.number, folder);
    if (is_new) {
      continue;
    }
    if (folder.definition && (!known->second.definition || is_of_another(known->second))) {
      std::swap(known->second, folder);
    }
    twins_.push_back(std::move(folder));
  }
}

bool StateLoader::is_of_another(const Folder& folder) const {
  return folder.definition && coordinator::is_of_another(folder.definition->owner, owner_);
}

void StateLoader::match_folders() {
  for (const auto& [definition, progress] : content_.jobs) {
    const auto twin = std::find_if(twins_.begin(), twins_.end(), [&, &job = definition](auto& one) {
      return is_folder_of(one.found, job);
    });
    if (twin != twins_.end()) {
      std::swap(folders_.at(definition.number), *twin);
    }
  }
}

void StateLoader::read_database() {
  const bool there = is_there(paths_.database());
  const bool is_new = folders_.empty() && models_.empty();
  const bool used = there || !is_new;
  try {
    loaded_.database = std::make_unique<Database>(paths_.database());
    if (const auto format = loaded_.database->format()) {
      check_format(paths_.root(), number_of(*format));  // Before anything is taken for damage.
    }
    if (!loaded_.database->has_tables()) {
      make_tables_ = true;
      if (is_new) {
        return;
      }
      throw Damage(there ? "it is empty" : "it is missing");
    }
    if (is_there(paths_.suspect())) {
      loaded_.database->check();
    }
    content_ = loaded_.database->read();
    static_cast<void>(value_of(content_.meta, "format"));
    epoch_before_ = std::max(epoch_before_, number_of(value_of(content_.meta, "epoch")));
    loaded_.index.commits = number_of(value_of(content_.meta, "commits"));
    loaded_.index.next_number =
        std::max(loaded_.index.next_number, number_of(value_of(content_.meta, "number")));
    if (loaded_.state.coordinator.empty()) {
      loaded_.state.coordinator = value_of(content_.meta, "coordinator");
      owner_ = loaded_.state.coordinator;
    }
    loaded_.state.keep_jobs =
        std::max(loaded_.state.keep_jobs,
                 parse_integer<std::uint32_t>(content_.meta["keep_jobs"]).value_or(0));
    match_folders();
    loaded_.state.scheduling = scheduling_in(content_.meta);
    loaded_.state.calls = calls_in(content_.meta);
    std::istringstream removed(content_.meta[kModelsRemoved]);
    for (std::string word; removed >> word;) {
      loaded_.models_removed.insert(number_of(word));
    }
    if (is_behind()) {
      throw Damage("it is older than the other state files");
    }
    find_rows_left_behind();
  } catch (const Damage& damage) {
    if (used) {
      rebuild(damage.what());
    }
  }
}

void StateLoader::find_rows_left_behind() {
  std::set<std::uint64_t> jobs;
  for (const auto& [definition, progress] : content_.jobs) {
    jobs.insert(definition.number);
  }
  loaded_.database->make_later_tables();  // Those of an earlier program may be missing.
  loaded_.left_behind = loaded_.database->left_behind(jobs);
}

bool StateLoader::is_behind() const {
  const std::uint64_t next = loaded_.index.commits + 1;
  const auto has_row = [&](std::uint64_t number) {
    return std::any_of(content_.jobs.begin(), content_.jobs.end(), [&](const auto& job) {
      return job.first.number == number;
    });
  };
  for (const auto& [number, folder] : folders_) {
    if (is_of_another(folder) && !has_row(number)) {
      continue;  // It was moved here, and its commits are not ours.
    }
    if ((folder.definition && folder.definition->commit > next) ||
        (folder.state && folder.state->commit > next)) {
      return true;
    }
  }
  if (models_.is_behind(content_, next)) {
    return true;
  }
  return std::any_of(content_.jobs.begin(), content_.jobs.end(), [&](const auto& job) {
    const auto& [definition, progress] = job;
    const auto folder = folders_.find(definition.number);
    if (folder == folders_.end() || folder->second.found.generations.empty()) {
      return false;
    }
    if (PredictedLoader::is_behind(folder->second.found, progress, next)) {
      return true;
    }
    const std::uint32_t newest = *folder->second.found.generations.rbegin();
    const auto generation = newest > progress.round
                                ? read_generation(folder->second.found.path, definition, newest)
                                : std::nullopt;
    return generation && generation->commit > next;
  });
}

void StateLoader::recover_members() {
  StoredMembers& members = loaded_.index.members;
  members.scheduling = loaded_.state.scheduling;
  for (const StoredNode& node : content_.nodes) {
    members.nodes[node.address] = node;
  }
  const bool rows_are_older =
      members_ && (rebuilt_ || members_->commit > loaded_.index.commits + 1);
  if (rows_are_older) {
    members = members_->value;
  }
  replace_members_ = rebuilt_ || rows_are_older;
  if (text_of(members) != text_of(members_ ? members_->value : StoredMembers{})) {
    batch_->add(paths_.members(), members_file(commit_, members));
  }
  loaded_.state.scheduling = members.scheduling;
  for (const auto& [address, node] : members.nodes) {
    loaded_.state.nodes.push_back(node);
  }
}

void StateLoader::recover(const Definition& definition, StoredProgress progress) {
  const auto folder = folders_.find(definition.number);
  if (folder == folders_.end() || !is_folder_of(folder->second.found, definition)) {
    leave_out(definition, "its directory is missing");
    return;
  }
  StoredJob job;
  if (has_ended(progress.state)) {
    job.checkpoint.round = progress.round;
    job.checkpoint.weights.ref = progress.weights;
    job.checkpoint.server = std::make_shared<const ml::ServerState>();
    job.checkpoint.best_round = progress.best_round;
    job.checkpoint.best_error = progress.best_error;
    job.checkpoint.rows_left_out = progress.rows_left_out;
    job.checkpoint.best_weights.ref = progress.best_weights;
    job.checkpoint.exact = progress.exact;
    job.checkpoint.errors = progress.errors;
  } else {
    auto generation = choose_generation(folder->second, definition, progress);
    if (!generation || !share(generation->value.checkpoint.weights)) {
      leave_out(definition, words_for_damaged_weights(*definition.specification));
      return;
    }
    job.checkpoint = std::move(generation->value.checkpoint);
    if (job.checkpoint.round != progress.round) {
      note("job " + definition.job + " resumes from " + in_rounds(job.checkpoint.round) +
           " instead of " + in_rounds(progress.round) + ": its later weights are damaged");
      generation->value.progress.state = progress.state;
      generation->value.progress.place = progress.place;
      progress = std::move(generation->value.progress);
      progress.end = {};
      progress.ended_ms = 0;
      trimmed_[definition.number] = progress.round;
    }
  }
  if (definition.specification->prediction() &&
      predicted_.recover(folder->second.found, definition, progress, job)) {
    trimmed_[definition.number] = progress.round;
  }
  StoreEntry entry{std::make_shared<const Definition>(definition), std::move(progress)};
  mend_files(folder->second, entry);
  job.job = definition.job;
  job.specification = definition.specification;
  job.shard_rows = definition.shard_rows;
  job.submitted_ms = definition.submitted_ms;
  job.priority = definition.priority;
  job.model = definition.model;
  job.state = entry.progress.state;
  job.place = entry.progress.place;
  job.end = entry.progress.end;
  job.ended_ms = entry.progress.ended_ms;
  job.tallies = entry.progress.tallies;
  job.batch_rows = entry.progress.batch_rows;
  job.statistics = entry.progress.statistics;
  job.result_taken = entry.progress.result_taken;
  job.has_last_copy = entry.progress.has_last_copy;
  if (has_ended(job.state)) {
    const auto known = content_.validation_errors.find(definition.number);
    job.validation_error =
        known == content_.validation_errors.end() ? std::nullopt : std::optional(known->second);
  } else {
    job.rounds = reports_of(entry);
    if (job.specification->is_ensemble()) {
      job.fits = read_fits(folder->second.found.path, *job.specification, entry.progress);
    }
  }
  loaded_.state.jobs.push_back(std::move(job));
  loaded_.index.generations[definition.number] = folder->second.found.generations;
  loaded_.index.add(entry);
}

std::optional<FromFile<Generation>> StateLoader::choose_generation(const Folder& folder,
                                                                   const Definition& definition,
                                                                   const StoredProgress& progress) {
  const auto& rounds = folder.found.generations;
  std::vector<std::uint32_t> order(rounds.begin(), rounds.upper_bound(progress.round));
  std::reverse(order.begin(), order.end());
  order.insert(order.end(), rounds.upper_bound(progress.round), rounds.end());
  for (const std::uint32_t round : order) {
    auto generation = read_generation(folder.found.path, definition, round);
    if (generation &&
        (round != progress.round || generation->value.progress.weights == progress.weights)) {
      return generation;
    }
  }
  return std::nullopt;
}

bool StateLoader::share(Blob& weights) {
  if (!weights_.contains(weights.ref)) {
    std::optional<Blob> whole = weights.bytes->empty() ? read_model_of_jobs(weights.ref) : weights;
    if (!whole) {
      return false;
    }
    weights_.emplace(weights.ref, *std::move(whole));
  }
  weights = weights_.at(weights.ref);
  return true;
}

std::optional<Blob> StateLoader::read_model_of_jobs(const BlobRef& ref) {
  std::optional<Blob> file = read_shard(paths_, ref);
  for (auto model = content_.models.begin(); !file && model != content_.models.end(); ++model) {
    file = model->version.file == ref ? read_model_file(paths_, model->number, ref) : std::nullopt;
    if (file) {
      note("the model file used by prediction jobs was damaged and has been restored from models/" +
           std::to_string(model->number));
      FileContent content;
      content.parts.emplace_back(*file->bytes);  // weights_ keeps them.
      batch_->add(paths_.shard(ref.digest), std::move(content));
    }
  }
  return file;
}

void StateLoader::mend_files(const Folder& folder, const StoreEntry& entry) {
  const Definition& definition = *entry.definition;
  if (!folder.definition || folder.definition->value.job != definition.job) {
    note("the specification of job " + definition.job +
         " was damaged in its directory and has been restored from the database");
    batch_->add(definition_path(folder.found.path),
                definition_file(commit_, owned_text(text_of(definition), owner_)));
  }
  const JobState in_file = folder.state ? folder.state->value.state : JobState::kPending;
  const bool same =
      in_file == entry.progress.state &&
      (!has_ended(in_file) || text_of(folder.state->value) == text_of(entry.progress));
  if (!same || (!folder.state && is_there(state_path(folder.found.path)))) {
    batch_->add(state_path(folder.found.path),
                state_file(commit_, definition.number, entry.progress));
  }
}

std::vector<RoundReport> StateLoader::reports_of(const StoreEntry& entry) {
  auto& known = content_.rounds[entry.definition->number];
  std::vector<RoundReport> reports(entry.progress.round);
  std::uint32_t lost = 0;
  for (std::uint32_t round = 1; round <= entry.progress.round; ++round) {
    RoundReport& report = reports[round - 1];
    const auto found = known.find(round);
    if (found != known.end()) {
      report = std::move(found->second);
    } else {
      report.round = round;
      ++lost;
    }
  }
  if (lost > 0 && !rebuilt_) {
    note("the metrics of " + std::to_string(lost) + " rounds of job " + entry.definition->job +
         " are damaged and were skipped");
  }
  return reports;
}

std::string StateLoader::in_rounds(std::uint32_t round) {
  return round == 0 ? std::string("the beginning") : "round " + std::to_string(round);
}

std::string StateLoader::words_for_damaged_weights(const JobSpecification& job) {
  return job.prediction() != nullptr ? "its model file is damaged"
                                     : "all of its weights are damaged";
}

void StateLoader::leave_out(const Definition& definition, const std::string& why) {
  const auto folder = folders_.find(definition.number);
  const bool there = folder != folders_.end() && is_folder_of(folder->second.found, definition);
  note("job " + definition.job + " was skipped: " + why +
       (there ? "; its directory is kept in damaged/" : ""));
  if (!there) {
    folders_.erase(definition.number);  // Of that number, but not of this job.
  }
  left_out_.push_back(definition.number);
}

}  // namespace gradmill::coordinator
