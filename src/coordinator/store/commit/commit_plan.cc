#include "coordinator/store/commit/commit_plan.h"

#include <utility>
#include <variant>

#include "coordinator/store/files/file_identity.h"
#include "coordinator/store/fit_files.h"
#include "coordinator/store/json/prediction_texts.h"

namespace gradmill::coordinator {
namespace {

StoredProgress progress_at(StoredProgress progress, const Checkpoint& checkpoint) {
  progress.round = checkpoint.round;
  progress.weights = checkpoint.weights.ref;
  progress.best_round = checkpoint.best_round;
  progress.best_error = checkpoint.best_error;
  progress.rows_left_out = checkpoint.rows_left_out;
  progress.best_weights = checkpoint.best_round > 0 ? checkpoint.best_weights.ref : BlobRef{};
  progress.exact = checkpoint.exact;
  progress.errors = checkpoint.errors;
  return progress;
}

}  // namespace

CommitPlan::CommitPlan(const StatePaths& paths, const StoreIndex& index, const AheadFiles& ahead)
    : paths_(paths),
      index_(index),
      ahead_(ahead),
      commit_(index.commits + 1),
      next_number_(index.next_number),
      models_(paths, index, ahead) {}

void CommitPlan::add(const Record& record) {
  std::visit([&](const auto& one) { apply(one); }, record);
}

CommitPlan::Touched* CommitPlan::find(const std::string& job) {
  const auto touched = touched_.find(job);
  if (touched != touched_.end()) {
    return touched->second ? &*touched->second : nullptr;
  }
  const auto stored = index_.jobs.find(job);
  if (stored == index_.jobs.end()) {
    return nullptr;
  }
  auto& added = touched_[job];
  added.emplace();
  added->entry = stored->second;
  return &*added;
}

bool CommitPlan::is_taken(const std::string& job, std::uint64_t number) const {
  Definition definition;
  definition.number = number;
  definition.job = job;
  const std::string folder = paths_.job_folder(definition);
  return is_there(folder) && (!index_.left_over.contains(folder) || !read_definition(folder));
}

std::vector<std::string> CommitPlan::new_paths() const {
  std::vector<std::string> paths = models_.new_paths();
  for (const Definition& definition : added()) {
    paths.push_back(paths_.job_folder(definition));
  }
  return paths;
}

void CommitPlan::apply(const JobAdded& record) {
  if (find(record.job) != nullptr) {
    return;
  }
  while (is_taken(record.job, next_number_)) {
    ++next_number_;
  }
  Touched touched;
  const Definition definition{next_number_++,
                              record.job,
                              record.specification,
                              record.shard_rows,
                              record.submitted_ms,
                              record.priority,
                              record.model};
  touched.entry.definition = std::make_shared<const Definition>(definition);
  touched.added = &record;
  touched.definition_text = text_of(definition);
  Checkpoint& checkpoint = touched.checkpoint.emplace();
  checkpoint.weights = first_weights_of(record);
  checkpoint.server = std::make_shared<const ml::ServerState>();
  touched.entry.progress = progress_at({}, checkpoint);
  touched.entry.progress.place = record.place;
  rows_.emplace_back([definition, text = touched.definition_text](Database& database) {
    database.put_job(definition, text);
  });
  touched_[record.job] = std::move(touched);
}

void CommitPlan::apply(const JobStarted& record) {
  if (Touched* const touched = find(record.job)) {
    touched->has_news = true;
    touched->entry.progress.place = 0;
  }
}

void CommitPlan::apply(const ResultTaken& record) {
  if (Touched* const touched = find(record.job)) {
    touched->moved = true;
    touched->entry.progress.result_taken = true;
    touched->entry.progress.has_last_copy = false;
  }
}

void CommitPlan::apply(const RoundFinished& record) {
  Touched* touched = find(record.job);
  if (touched == nullptr) {
    return;
  }
  rows_.emplace_back([number = touched->entry.definition->number, &record](Database& database) {
    database.put_round(number, record.report);
  });
  if (record.checkpoint.round > touched->entry.progress.round) {
    touched->checkpoint = record.checkpoint;
    touched->entry.progress = progress_at(touched->entry.progress, record.checkpoint);
    touched->entry.progress.tallies = record.tallies;
  }
}

void CommitPlan::apply(const FitFinished& record) {
  if (Touched* const touched = find(record.job)) {
    touched->has_news = true;
    touched->entry.progress.tallies = record.tallies;
    touched->fits.push_back(&record.fit);
  }
}

void CommitPlan::apply(const RowsPredicted& record) {
  Touched* touched = find(record.job);
  if (touched == nullptr || !touched->entry.definition->specification->prediction() ||
      record.range.first_row != touched->entry.progress.predicted) {
    return;
  }
  StoredProgress& progress = touched->entry.progress;
  progress.predicted = end_of(record.range);
  progress.tallies = record.tallies;
  touched->predicted.push_back({record.range, progress});
  rows_.emplace_back([number = touched->entry.definition->number, &record](Database& database) {
    database.put_predicted(number, record.range);
  });
}

void CommitPlan::apply(const BatchSizeChanged& record) {
  Touched* touched = find(record.job);
  if (touched == nullptr) {
    return;
  }
  touched->moved = true;
  touched->entry.progress.batch_rows = record.batch_rows;
}

void CommitPlan::apply(const StateChanged& record) {
  Touched* touched = find(record.job);
  if (touched == nullptr) {
    return;
  }
  touched->moved = true;
  StoredProgress& progress = touched->entry.progress;
  progress.state = record.state;
  progress.end = record.end;
  progress.ended_ms = record.ended_ms;
  progress.tallies = record.tallies;
  progress.statistics = record.statistics;
  progress.place = record.place;
}

void CommitPlan::apply(const JobRemoved& record) {
  const Touched* touched = find(record.job);
  if (touched == nullptr) {
    return;
  }
  const Definition& definition = *touched->entry.definition;
  rows_.emplace_back(
      [number = definition.number](Database& database) { database.remove_job(number); });
  removed_.push_back(definition);
  touched_[record.job] = std::nullopt;
}

void CommitPlan::apply(const JobLogged& record) {
  const Touched* touched = find(record.job);
  if (touched == nullptr) {
    return;
  }
  rows_.emplace_back([number = touched->entry.definition->number, &record](Database& database) {
    database.put_event(number, record.event);
  });
}

StoredMembers& CommitPlan::members() {
  return members_ ? *members_ : members_.emplace(index_.members);
}

void CommitPlan::apply(const NodeAdded& record) {
  keep({.address = record.address, .source = record.source, .incarnation = record.incarnation});
}

void CommitPlan::apply(const NodeTakenOut& record) {
  keep({.address = record.address, .taken_out = true, .incarnation = record.incarnation});
}

void CommitPlan::keep(const StoredNode& node) {
  members().nodes[node.address] = node;
  rows_.emplace_back([node](Database& database) { database.put_node(node); });
}

void CommitPlan::apply(const NodeRemoved& record) {
  members().nodes.erase(record.address);
  rows_.emplace_back([&record](Database& database) { database.remove_node(record.address); });
}

void CommitPlan::apply(const SchedulingSet& record) {
  members().scheduling = record.mode;
  rows_.emplace_back([mode = record.mode](Database& database) { database.put_scheduling(mode); });
}

void CommitPlan::apply(const CallMade& record) {
  rows_.emplace_back([&record](Database& database) { database.put_call(record); });
}

void CommitPlan::gather_files(FileBatch& batch) {
  for (const auto& [job, touched] : touched_) {
    if (touched) {
      gather_job(batch, *touched);
    }
  }
  if (members_) {
    batch.add(paths_.members(), members_file(commit_, *members_));
  }
  models_.gather_files(batch, commit_);
}

void CommitPlan::gather_job(FileBatch& batch, const Touched& touched) const {
  const Definition& definition = *touched.entry.definition;
  const std::string folder = paths_.job_folder(definition);
  if (touched.added != nullptr) {
    batch.add_with_folder(
        definition_path(folder),
        definition_file(commit_, owned_text(touched.definition_text, index_.coordinator)));
    batch.sync_folder(paths_.shards());
    for (const Blob& blob : touched.added->blobs) {
      const std::string path = paths_.shard(blob.ref.digest);
      const bool is_ahead = index_.ahead.contains(blob.ref.digest) && is_real_file(path);
      if (!is_ahead && !is_stored(paths_, blob)) {  // One that is there may be damaged.
        FileContent content;
        content.parts.emplace_back(*blob.bytes);
        batch.add(path, std::move(content));
      }
    }
  }
  if (touched.checkpoint) {
    batch.add(
        weights_path(folder, touched.checkpoint->round),
        weights_file(
            commit_, definition.number, touched.entry.progress, *touched.checkpoint, &ahead_));
  }
  for (const FinishedFit* const fit : touched.fits) {
    if (fit->task.shard >= touched.entry.progress.round &&
        !has_ended(touched.entry.progress.state)) {
      batch.add(fit_path(folder, fit->task.shard),
                fit_file(commit_, *definition.specification, *fit, ahead_));
    }
  }
  for (const PredictedAt& predicted : touched.predicted) {
    batch.add(predictions_path(folder, predicted.range.first_row),
              predictions_file(commit_, definition.number, predicted));
  }
  if (touched.moved) {
    batch.add(state_path(folder), state_file(commit_, definition.number, touched.entry.progress));
  }
}

void CommitPlan::write_rows(Database& database) const {
  for (const auto& change : rows_) {
    change(database);
  }
  models_.write_rows(database);
  for (const auto& [job, touched] : touched_) {
    if (touched && (touched->added != nullptr || touched->moved || touched->has_news ||
                    touched->checkpoint || !touched->predicted.empty())) {
      database.put_progress(touched->entry.definition->number, text_of(touched->entry.progress));
    }
  }
  database.put_meta("commits", std::to_string(commit_));
  if (next_number_ != index_.next_number) {
    database.put_meta("number", std::to_string(next_number_));
  }
}

void CommitPlan::update(StoreIndex& index) const {
  index.commits = commit_;
  index.next_number = next_number_;
  if (members_) {
    index.members = *members_;
  }
  models_.update(index);
  for (const auto& [job, touched] : touched_) {
    if (touched && touched->added == nullptr) {
      index.jobs[job] = touched->entry;
    } else if (touched) {
      index.add(touched->entry);
    } else {
      index.remove(job);
    }
  }
  for (const Definition& definition : removed_) {
    index.generations.erase(definition.number);
  }
}

std::map<std::uint64_t, std::uint32_t> CommitPlan::generations() const {
  std::map<std::uint64_t, std::uint32_t> rounds;
  for (const auto& [job, touched] : touched_) {
    if (touched && touched->checkpoint) {
      rounds.emplace(touched->entry.definition->number, touched->checkpoint->round);
    }
  }
  return rounds;
}

std::vector<Definition> CommitPlan::added() const {
  std::vector<Definition> jobs;
  for (const auto& [job, touched] : touched_) {
    if (touched && touched->added != nullptr) {
      jobs.push_back(*touched->entry.definition);
    }
  }
  return jobs;
}

std::set<std::string> CommitPlan::advanced_ensembles() const {
  std::set<std::string> jobs;
  for (const auto& [job, touched] : touched_) {
    if (touched && (touched->checkpoint || touched->moved) &&
        touched->entry.definition->specification->is_ensemble()) {
      jobs.insert(job);
    }
  }
  return jobs;
}

}  // namespace gradmill::coordinator
