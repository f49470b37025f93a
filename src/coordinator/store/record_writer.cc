#include "coordinator/store/record_writer.h"

#include <map>
#include <optional>
#include <variant>

#include "coordinator/store/blob_refs.h"
#include "coordinator/store/codec.h"

namespace gradmill::coordinator::storage {
namespace {

/// The last checkpoint of a job in a batch. Earlier ones are never written.
struct FinalCheckpoint {
  const RoundFinished* record = nullptr;
  std::optional<Blob> first_moment{};
  std::optional<Blob> second_moment{};
};

std::optional<Blob> moment_blob(const std::vector<double>& values) {
  if (values.empty()) {
    return std::nullopt;
  }
  return make_blob({reinterpret_cast<const char*>(values.data()), values.size() * sizeof(double)});
}

std::vector<Blob> checkpoint_blobs(const Checkpoint& checkpoint,
                                   const std::optional<Blob>& first_moment,
                                   const std::optional<Blob>& second_moment) {
  std::vector<Blob> blobs = {checkpoint.weights};
  if (checkpoint.best_round > 0) {
    blobs.push_back(checkpoint.best_weights);
  }
  for (const std::optional<Blob>& moment : {first_moment, second_moment}) {
    if (moment) {
      blobs.push_back(*moment);
    }
  }
  return blobs;
}

/// Selects the blobs of a batch that no later record in the batch supersedes.
class BatchPlan {
 public:
  explicit BatchPlan(std::span<const Record> records) {
    for (auto record = records.rbegin(); record != records.rend(); ++record) {
      std::visit([this](const auto& alternative) { this->add(alternative); }, *record);
    }
  }

  std::vector<Blob> blobs;
  std::map<std::string, FinalCheckpoint> checkpoints;  ///< By job.
  HexDigests skipped;  ///< Large superseded blobs, which the caller may have stored in advance.

 private:
  void add(const auto& /*record without blobs*/) {}
  void add(const RowsPredicted& record) { blobs.push_back(record.range.predictions); }
  void add(const ModelAdded& record) { blobs.push_back(record.file); }

  void add(const JobAdded& record) {
    blobs.insert(blobs.end(), record.blobs.begin(), record.blobs.end());
    keep_if(!checkpoints.contains(record.job), record.weights);
  }

  void add(const StateChanged& record) {
    if (has_ended(record.state)) {
      ended_.insert(record.job);
    }
  }

  void add(const RoundFinished& record) {
    const auto [entry, is_final] = checkpoints.try_emplace(record.job);
    FinalCheckpoint& last = entry->second;
    if (!is_final) {
      keep_if(false, record.checkpoint.weights);
      return;
    }
    last.record = &record;
    if (!ended_.contains(record.job)) {
      last.first_moment = moment_blob(record.checkpoint.server->first);
      last.second_moment = moment_blob(record.checkpoint.server->second);
    }
    const auto parts = checkpoint_blobs(record.checkpoint, last.first_moment, last.second_moment);
    blobs.insert(blobs.end(), parts.begin(), parts.end());
  }

  void add(const FitFinished& record) {
    const auto later = checkpoints.find(record.job);
    const bool is_merged = later != checkpoints.end() &&
                           record.fit.task.shard < later->second.record->checkpoint.round;
    keep_if(!is_merged && !ended_.contains(record.job), record.fit.result);
  }

  void keep_if(bool is_needed, const Blob& candidate) {
    if (is_needed) {
      blobs.push_back(candidate);
    } else if (candidate.ref.bytes > kInlineBlobBytes) {
      skipped.insert(candidate.ref.digest.hex());
    }
  }

  std::set<std::string> ended_;
};

/// Applies one batch in a write transaction. Applying a batch twice has the same result as once.
class RecordWriter {
 public:
  RecordWriter(SqlConnection& sql, const BatchPlan& plan)
      : sql_(sql), plan_(plan), superseded_(plan.skipped) {}

  /// Returns the superseded blobs.
  HexDigests write(std::span<const Record> records) && {
    for (const Record& record : records) {
      std::visit([this](const auto& alternative) { this->dispatch(alternative); }, record);
    }
    for (const auto& [id, job] : jobs_) {
      flush(id, job);
    }
    return std::move(superseded_);
  }

 private:
  /// The changes to one job, which are buffered to save round trips to the database.
  struct JobUpdate {
    JobProgress progress;
    bool checkpoint_changed = false;
    std::map<std::int64_t, std::string> rounds;
    std::map<std::int64_t, std::string> round_tasks;
    std::map<std::int64_t, std::string> events;
  };

  template <class R>
  void dispatch(const R& record) {
    if constexpr (requires { this->apply(record); }) {
      apply(record);
    } else if (JobUpdate* const job = find_job(record.job)) {
      update(*job, record);
    }
  }

  JobUpdate* find_job(const std::string& id) {
    if (!jobs_.contains(id)) {
      const std::optional<std::string> text = schema::kProgress.get(sql_, id);
      if (!text) {
        return nullptr;
      }
      jobs_[id].progress = deserialize<JobProgress>(*text);
    }
    return &jobs_.at(id);
  }

  void flush(const std::string& id, const JobUpdate& job) {
    const auto append = [&](const DocumentTable& table, const auto& contents) {
      std::vector<Document> rows;
      rows.reserve(contents.size());
      for (const auto& [number, content] : contents) {
        rows.push_back({id, number, content});
      }
      table.put_all(sql_, rows);
    };
    append(schema::kRounds, job.rounds);
    append(schema::kRoundTasks, job.round_tasks);
    append(schema::kEvents, job.events);
    schema::kProgress.put(sql_, {id, 0, serialize(job.progress)});
    if (job.checkpoint_changed) {
      replace_checkpoint(id, job.progress);
    }
  }

  /// References the job's new checkpoint, and releases the old one and the fits that it includes.
  void replace_checkpoint(const std::string& id, const JobProgress& progress) {
    superseded_.merge(take_references(sql_, owner::kCheckpoint + id));
    std::vector<BlobRef> refs;
    for (const Blob& part :
         checkpoint_blobs(progress.checkpoint, progress.first_moment, progress.second_moment)) {
      refs.push_back(part.ref);
      superseded_.erase(part.ref.digest.hex());
    }
    add_references(sql_, owner::kCheckpoint + id, refs);

    const std::int64_t end =
        has_ended(progress.state) ? DocumentTable::kUnbounded : progress.checkpoint.round;
    HexDigests fits = take_references(sql_, owner::kFit + id, end);
    if (!fits.empty()) {
      schema::kFits.remove(sql_, id, 0, end - 1);
      superseded_.merge(fits);
    }
  }

  // Records that change an existing job.

  static void update(JobUpdate& job, const JobStarted& /*record*/) { job.progress.place = 0; }

  static void update(JobUpdate& job, const ResultTaken& /*record*/) {
    job.progress.result_taken = true;
  }

  static void update(JobUpdate& job, const BatchSizeChanged& record) {
    job.progress.batch_rows = record.batch_rows;
  }

  static void update(JobUpdate& job, const JobLogged& record) {
    job.events[static_cast<std::int64_t>(record.event.sequence)] = serialize(record.event);
  }

  static void update(JobUpdate& job, const StateChanged& record) {
    JobProgress& progress = job.progress;
    progress.state = record.state;
    progress.end = record.end;
    progress.ended_ms = record.ended_ms;
    progress.tallies = record.tallies;
    progress.statistics = record.statistics;
    progress.place = record.place;
    if (has_ended(record.state)) {
      progress.first_moment.reset();
      progress.second_moment.reset();
      job.checkpoint_changed = true;
    }
  }

  void update(JobUpdate& job, const RoundFinished& record) const {
    job.rounds[record.report.round] = serialize(record.report);
    job.round_tasks[record.report.round] = serialize(record.report.tasks);
    JobProgress& progress = job.progress;
    if (record.checkpoint.round < progress.checkpoint.round) {
      return;
    }
    progress.tallies = record.tallies;
    if (record.report.validation_error) {
      progress.validation_error = record.report.validation_error;
    }
    if (const FinalCheckpoint& last = plan_.checkpoints.at(record.job); last.record == &record) {
      progress.checkpoint = record.checkpoint;
      progress.first_moment = last.first_moment;
      progress.second_moment = last.second_moment;
      job.checkpoint_changed = true;
    }
  }

  void update(JobUpdate& job, const FitFinished& record) {
    job.progress.tallies = record.tallies;
    const std::uint32_t fit = record.fit.task.shard;
    if (fit >= job.progress.checkpoint.round && !has_ended(job.progress.state)) {
      schema::kFits.put(sql_, {record.job, fit, serialize(record.fit)});
      add_references(sql_, owner::kFit + record.job, {record.fit.result.ref}, fit);
    }
  }

  void update(JobUpdate& job, const RowsPredicted& record) {
    const PredictedRange& range = record.range;
    if (range.first_row == job.progress.predicted_rows) {
      const auto first_row = static_cast<std::int64_t>(range.first_row);
      schema::kPredictions.put(sql_, {record.job, first_row, serialize(range)});
      add_references(sql_, owner::kPrediction + record.job, {range.predictions.ref}, first_row);
      job.progress.predicted_rows += range.rows;
    }
    if (range.first_row + range.rows == job.progress.predicted_rows) {
      job.progress.tallies = record.tallies;
    }
  }

  // All other records.

  void apply(const JobAdded& record) {
    if (find_job(record.job) != nullptr) {
      return;
    }
    const std::int64_t last = sql_.query_row("SELECT max(number) FROM jobs")[0].integer();
    schema::kJobs.put(sql_, {record.job, last + 1, serialize(record)});
    add_references(sql_, owner::kInput + record.job, record.specification->stored_blobs());
    JobUpdate& job = jobs_[record.job];
    job.progress.place = record.place;
    job.progress.checkpoint.weights = record.weights;
    job.checkpoint_changed = true;
  }

  void apply(const JobRemoved& record) {
    jobs_.erase(record.job);
    for (const DocumentTable& table : {schema::kJobs,
                                       schema::kProgress,
                                       schema::kRounds,
                                       schema::kRoundTasks,
                                       schema::kEvents,
                                       schema::kFits,
                                       schema::kPredictions}) {
      table.remove(sql_, record.job);
    }
    for (const char* const prefix : owner::kOfJobs) {
      schema::kBlobRefs.remove(sql_, prefix + record.job);
    }
  }

  void apply(const NodeAdded& record) {
    put_node(
        {.address = record.address, .source = record.source, .incarnation = record.incarnation});
  }

  void apply(const NodeTakenOut& record) {
    put_node({.address = record.address, .taken_out = true, .incarnation = record.incarnation});
  }

  void apply(const NodeRemoved& record) {
    schema::kNodes.remove(sql_, hashed_key(record.address.text()));
  }

  void apply(const SchedulingSet& record) {
    schema::kSettings.put(sql_, {"scheduling", 0, std::string(name_of(record.mode))});
  }

  void apply(const ModelAdded& record) {
    const ModelVersion& version = record.version;
    schema::kModels.put(sql_, {version.model, version.version, serialize(version)});
    add_references(sql_, owner::kModel + version.model, {version.file}, version.version);
  }

  void apply(const ModelAliases& record) {
    schema::kAliases.put(sql_, {record.model, 0, serialize(record)});
  }

  void apply(const ModelRemoved& record) {
    const std::int64_t last = record.version == 0 ? DocumentTable::kUnbounded : record.version;
    schema::kModels.remove(sql_, record.model, record.version, last);
    schema::kBlobRefs.remove(sql_, owner::kModel + record.model, record.version, last);
    if (record.version == 0) {
      schema::kAliases.remove(sql_, record.model);
    }
  }

  void apply(const CallMade& record) {
    schema::kCalls.put(sql_, {hashed_key(record.call), record.made_ms, record.call});
    sql_.query("DELETE FROM calls WHERE number < $1",
               {record.made_ms - std::chrono::milliseconds(kCallsKept).count()});
  }

  void put_node(const StoredNode& node) {
    schema::kNodes.put(sql_, {hashed_key(node.address.text()), 0, serialize(node)});
  }

  /// Keys that peers choose are hashed, because PostgreSQL limits the size of an index entry.
  static std::string hashed_key(const std::string& key) { return sha256(key).hex(); }

  SqlConnection& sql_;
  const BatchPlan& plan_;
  std::map<std::string, JobUpdate> jobs_;
  HexDigests superseded_;
};

}  // namespace

void commit_records(BlobCatalog& catalog, std::span<const Record> records) {
  const BatchPlan plan(records);
  catalog.commit(plan.blobs,
                 [&](SqlConnection& sql) { return RecordWriter(sql, plan).write(records); });
}

}  // namespace gradmill::coordinator::storage
