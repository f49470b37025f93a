// Makes durable what a load has found and mended.
#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/random_id.h"
#include "coordinator/store/files/file_identity.h"
#include "coordinator/store/identity.h"
#include "coordinator/store/load/disk_check.h"
#include "coordinator/store/load/state_loader.h"

namespace gradmill::coordinator {
namespace {

constexpr unsigned kCoordinatorDigits = 16;

std::string words_for_last_copies(const std::vector<std::string>& jobs) {
  const std::string others =
      jobs.size() > 1 ? " (and " + std::to_string(jobs.size() - 1) + " more)" : "";
  return "job " + jobs.front() + others +
         " may hold the last copy of an unregistered model; it is exempt from --keep-jobs until "
         "'job output' fetches the model or 'job delete' removes the job";
}

}  // namespace

void StateLoader::find_last_copies() {
  using Origins = std::set<std::pair<std::string_view, std::int64_t>>;  // Jobs and their ends.
  Origins registered;
  for (const ModelVersion& version : loaded_.state.models) {
    registered.emplace(version.lineage.job, version.created_ms);
  }
  Origins left_out;
  for (const NumberedModel& model : models_.left_out()) {
    left_out.emplace(model.version.lineage.job, model.version.created_ms);
  }
  std::vector<std::string> keepers;
  for (StoredJob& job : loaded_.state.jobs) {
    const Origins::value_type origin(job.job, job.ended_ms);
    const bool makes_version =
        job.state == JobState::kSucceeded && !job.model.empty() && !job.specification->prediction();
    const bool has_last_copy = makes_version && !registered.contains(origin) &&
                               (job.has_last_copy || rebuilt_ || left_out.contains(origin));
    if (has_last_copy != job.has_last_copy) {
      StoredProgress& progress = loaded_.index.jobs.at(job.job).progress;
      job.has_last_copy = progress.has_last_copy = has_last_copy;
      job.result_taken = progress.result_taken = !has_last_copy;
      marks_changed_.insert(job.job);
    }
    if (has_last_copy) {
      keepers.push_back(job.job);
    }
  }
  if (!keepers.empty()) {
    note(words_for_last_copies(keepers));
  }
}

void StateLoader::remember_keep_jobs(std::uint32_t named) {
  StoredState& state = loaded_.state;
  // Earlier programs stored no number. What they have kept, they may have been told to.
  const auto before =
      state.keep_jobs > 0 ? state.keep_jobs : static_cast<std::uint32_t>(state.jobs.size());
  state.keep_jobs = std::max({before, named, 1U});
}

void StateLoader::write() {
  StoredState& state = loaded_.state;
  if (state.coordinator.empty() || is_copy_) {
    state.coordinator = random_id(kCoordinatorDigits);
  }
  loaded_.index.coordinator = state.coordinator;
  state.epoch = epoch_before_ + 1;
  batch_->add(paths_.identity(),
              identity_file(commit_,
                            {.coordinator = state.coordinator,
                             .epoch = state.epoch,
                             .kernel = std::string(ml::name_of(ml::chosen_kernel())),
                             .folder = birth_of(paths_.lock()),
                             .keep_jobs = state.keep_jobs}));
  if (!left_out_.empty()) {
    batch_->make_folder(paths_.damaged());  // Also for a job that is away: its data stay by that.
  }
  batch_->apply();
  files_.transact([&] { loaded_.database->transact([&] { write_rows(); }); });
  loaded_.index.commits = commit_;
}

void StateLoader::write_rows() {
  Database& database = *loaded_.database;
  if (make_tables_) {
    database.make_tables();
    database.make_later_tables();
  }
  database.put_meta("format", std::to_string(kStateFormat));
  database.put_meta("coordinator", loaded_.state.coordinator);
  database.put_meta("epoch", std::to_string(loaded_.state.epoch));
  database.put_meta("keep_jobs", std::to_string(loaded_.state.keep_jobs));
  database.put_meta("commits", std::to_string(commit_));
  database.put_meta("number", std::to_string(loaded_.index.next_number));
  note_disks(paths_, content_, database);
  if (replace_members_) {
    for (const StoredNode& node : content_.nodes) {
      database.remove_node(node.address);
    }
    for (const auto& [address, node] : loaded_.index.members.nodes) {
      database.put_node(node);
    }
    database.put_scheduling(loaded_.index.members.scheduling);
  }
  for (const auto& [job, entry] : loaded_.index.jobs) {
    const std::uint64_t number = entry.definition->number;
    const auto trimmed = trimmed_.find(number);
    if (rebuilt_) {
      database.put_job(*entry.definition, text_of(*entry.definition));
    }
    if (trimmed != trimmed_.end()) {
      database.trim_rounds(number, trimmed->second);
    }
    if (rebuilt_ || trimmed != trimmed_.end() || marks_changed_.contains(job)) {
      database.put_progress(number, text_of(entry.progress));
    }
  }
  for (const std::uint64_t number : left_out_) {
    database.remove_job(number);
    // Rows that were left would tell the next start to finish a deletion.
    while (database.remove_rest_of(number)) {
    }
  }
  predicted_.write_rows(database, loaded_, rebuilt_);
  models_.write_rows(database, loaded_, rebuilt_);
}

}  // namespace gradmill::coordinator
