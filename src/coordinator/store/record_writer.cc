#include "coordinator/store/record_writer.h"

#include <algorithm>
#include <map>
#include <optional>
#include <variant>

#include "base/check.h"
#include "coordinator/store/blob_refs.h"
#include "coordinator/store/codec.h"
#include "coordinator/store/folded_commits.h"
#include "coordinator/store/job_data.h"
#include "coordinator/store/sql_stores.h"

namespace gradmill::coordinator::storage {
namespace {

/// Each entry has this many consecutive numbers for its references in `blob_refs`.
constexpr auto kRefsPerEntry = static_cast<std::int64_t>(job::kEntryBlobsMax);

/// Applies one batch in a write transaction. Applying a batch twice has the same result as once.
class RecordWriter {
 public:
  RecordWriter(SqlConnection& sql, const FoldedCommits& commits)
      : sql_(sql), commits_(commits), superseded_(commits.large) {}

  /// Returns the superseded blobs.
  HexDigests write(std::span<const Record> records) && {
    for (const Record& record : records) {
      std::visit([this](const auto& alternative) { this->dispatch(alternative); }, record);
    }
    for (auto& [id, job] : jobs_) {
      flush(id, job);
    }
    for (const Blob& kept : commits_.blobs) {
      superseded_.erase(kept.ref.digest.hex());
    }
    return std::move(superseded_);
  }

 private:
  /// The changes to one job, which are buffered to save round trips to the database.
  struct JobUpdate {
    JobProgress progress;
    bool ends = false;  ///< For good: a resumable failure does not count.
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

  void flush(const std::string& id, JobUpdate& job) {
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
    if (const auto found = commits_.by_job.find(id); found != commits_.by_job.end()) {
      const job::Commit& commit = found->second;
      job.progress.summary = commit.summary;
      if (commit.successor) {
        replace_definition(id, commit.successor->definition);
      }
      for (const auto& [key, entry] : commit.entries) {
        replace_entry(id, key, entry);
      }
      for (const auto& [key, output] : commit.outputs) {
        replace_output(id, static_cast<std::int64_t>(key), output.ref);
      }
    }
    if (job.ends) {
      schema::kEntries.remove(sql_, id);
      superseded_.merge(take_references(sql_, owner::kEntry + id));
      superseded_.merge(release_working_data(sql_, id, job.progress.state));
    }
    schema::kProgress.put(sql_, {id, 0, serialize(job.progress)});
  }

  void replace_definition(const std::string& id, const job::Definition& definition) {
    schema::kEntries.remove(sql_, id);
    schema::kOutputs.remove(sql_, id);
    for (const char* const prefix : owner::kOfJobs) {
      superseded_.merge(take_references(sql_, prefix + id));
    }
    const Document row = schema::kJobs.range(sql_, id).at(0);
    auto added = deserialize<JobAdded>(row.content);
    added.definition = definition;
    schema::kJobs.put(sql_, {id, row.number, serialize(added)});
    add_input_references(added);
  }

  void add_input_references(const JobAdded& job) {
    add_references(sql_,
                   owner::kInput + job.job,
                   job.options.with_own_blobs(job.definition.specification->stored_blobs()));
  }

  void replace_entry(const std::string& id,
                     std::int64_t key,
                     const std::optional<job::Entry>& entry) {
    const std::int64_t first = key * kRefsPerEntry;
    superseded_.merge(take_references(sql_, owner::kEntry + id, first, first + kRefsPerEntry - 1));
    if (!entry) {
      schema::kEntries.remove(sql_, id, key, key);
      return;
    }
    GRADMILL_CHECK(entry->blobs.size() <= job::kEntryBlobsMax);
    std::vector<BlobRef> refs(entry->blobs.size());
    std::ranges::transform(entry->blobs, refs.begin(), &Blob::ref);
    add_references(sql_, owner::kEntry + id, refs, first);
    schema::kEntries.put(sql_, {id, key, serialize(*entry)});
  }

  void replace_output(const std::string& id, std::int64_t key, const BlobRef& output) {
    superseded_.merge(take_references(sql_, owner::kOutput + id, key, key));
    add_references(sql_, owner::kOutput + id, {output}, key);
    schema::kOutputs.put(sql_, {id, key, serialize(output)});
  }

  // Records that change an existing job.

  static void update(JobUpdate& job, const ResultTaken& /*record*/) {
    job.progress.result_taken = true;
  }

  static void update(JobUpdate& job, const JobAnnotated& record) {
    job.progress.run = record.run;
    job.progress.is_named = record.is_named;
  }

  static void update(JobUpdate& job, const JobLogged& record) {
    job.events[static_cast<std::int64_t>(record.event.sequence)] = serialize(record.event);
  }

  void update(JobUpdate& job, const StateChanged& record) {
    JobProgress& progress = job.progress;
    progress.state = record.state;
    progress.end = record.end;
    progress.ended_ms = record.ended_ms;
    progress.tallies = record.tallies;
    progress.statistics = record.statistics;
    progress.result_taken =
        record.file != nullptr || (progress.result_taken && has_ended(record.state));
    if (record.file != nullptr && progress.saved_as.version == 0) {  // Else the batch is repeated.
      progress.saved_as = add_file_version(sql_, record.file->name, record.file->chunks);
    }
    job.ends = has_ended(record.state) && !record.end.resumable;
  }

  static void update(JobUpdate& job, const JobReleased& /*record*/) {
    job.progress.end.resumable = false;
    job.ends = true;
  }

  static void update(JobUpdate& job, const JobCommitted& record) {
    job.progress.tallies = record.tallies;
    if (const std::optional<RoundReport>& report = record.commit.report) {
      job.rounds[report->round] = serialize(*report);
      job.round_tasks[report->round] = serialize(report->tasks);
    }
  }

  // All other records.

  void apply(const JobAdded& record) {
    if (find_job(record.job) != nullptr) {
      return;
    }
    const std::int64_t last = sql_.query_row("SELECT max(number) FROM jobs")[0].integer();
    schema::kJobs.put(sql_, {record.job, last + 1, serialize(record)});
    add_input_references(record);
    jobs_[record.job] = {};
    jobs_[record.job].progress.is_named = record.is_named;
  }

  void apply(const JobRemoved& record) {
    jobs_.erase(record.job);
    for (const DocumentTable& table : {schema::kJobs,
                                       schema::kProgress,
                                       schema::kRounds,
                                       schema::kRoundTasks,
                                       schema::kEvents,
                                       schema::kEntries,
                                       schema::kOutputs}) {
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
  const FoldedCommits& commits_;
  std::map<std::string, JobUpdate> jobs_;
  HexDigests superseded_;
};

}  // namespace

void commit_records(BlobCatalog& catalog, std::span<const Record> records) {
  // A job must be cancelled before its data can be deleted, and records are committed in order.
  const bool cancels = std::ranges::any_of(records, [](const Record& record) {
    const auto* const change = std::get_if<StateChanged>(&record);
    const auto* const logged = std::get_if<JobLogged>(&record);
    return (change != nullptr && change->state == JobState::kCancelled) ||
           (logged != nullptr && logged->event.event == kLateCancellation);
  });
  if (!cancels && std::ranges::any_of(records, [](const Record& record) {
        return std::holds_alternative<JobCommitted>(record);
      })) {
    catalog.check_space();  // A job's history grows even without new blobs.
  }
  const FoldedCommits commits = fold_commits(records);
  const Reserve reserve = cancels ? Reserve::kUse : Reserve::kLeave;
  std::vector<Blob> blobs = commits.blobs;
  for (const Record& record : records) {
    if (const auto* const added = std::get_if<ModelAdded>(&record)) {
      blobs.push_back(added->file);
    } else if (const auto* const change = std::get_if<StateChanged>(&record);
               change != nullptr && change->file != nullptr) {
      for (const BlobRef& chunk : change->file->chunks) {
        catalog.make_object(chunk, reserve);
      }
    }
  }
  catalog.commit(
      blobs,
      [&](SqlConnection& sql) { return RecordWriter(sql, commits).write(records); },
      reserve);
}

}  // namespace gradmill::coordinator::storage
