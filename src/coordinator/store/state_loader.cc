#include "coordinator/store/state_loader.h"

#include <algorithm>
#include <map>

#include "base/event_log.h"
#include "base/number.h"
#include "base/utc_time.h"
#include "coordinator/store/codec.h"
#include "coordinator/store/job_upgrade.h"
#include "coordinator/store/record_writer.h"
#include "coordinator/store/sql/schema.h"
#include "ml/ensemble/learner.h"
#include "ml/gradient/gradient_kernel.h"
#include "ml/kernel/kernels.h"

namespace gradmill::coordinator::storage {
namespace {

std::string chosen_kernel_name() { return std::string(ml::name_of(ml::chosen_kernel())); }

template <class T>
std::vector<T> load_table(SqlConnection& sql, const DocumentTable& table) {
  std::vector<T> values;
  table.scan(sql, [&](const Document& row) { values.push_back(deserialize<T>(row.content)); });
  return values;
}

/// Reads a job's history and entries, without the bytes of their blobs.
SavedWork read_work_rows(SqlConnection& sql, const std::string& job) {
  SavedWork work;
  for (const Document& row : schema::kEntries.range(sql, job)) {
    work.entries[static_cast<std::uint32_t>(row.number)] = deserialize<job::Entry>(row.content);
  }
  for (const Document& row : schema::kRounds.range(sql, job)) {
    work.rounds.push_back(deserialize<RoundReport>(row.content));
  }
  return work;
}

/// Returns whether a run's name has a form that the coordinator chooses: its ID, or MODEL-N.
bool has_generated_name(const StoredJob& job) {
  const std::string& name = job.options.run.name;
  if (name.empty() || name == job.id) {
    return true;
  }
  const PredictionPlan* const plan = job.definition.specification->prediction();
  const std::string model = plan != nullptr             ? "predict-" + plan->model.model
                            : job.options.model.empty() ? "fit"
                                                        : job.options.model;
  return job.id.starts_with("job-") && name.starts_with(model + '-') &&
         parse_integer<std::uint32_t>(std::string_view(name).substr(model.size() + 1));
}

/// Returns whether a job's result depends on the library in ml::arithmetic_id().
bool trains_trees(const StoredJob& job) {
  const EnsemblePlan* const plan = job.definition.specification->ensemble();
  return plan != nullptr &&
         std::ranges::contains(plan->portfolio.candidates, "trees", &ml::Learner::name);
}

class StateLoader {
 public:
  explicit StateLoader(const Backend& backend) : backend_(backend) {}

  StoredState load(std::uint32_t keep_jobs) && {
    state_.coordinator = backend_.id;
    state_.epoch = backend_.database->epoch();
    update_settings(keep_jobs);
    read_rows();
    adopt_kernel_id();
    for (StoredJob& job : state_.jobs) {
      if (!read_entry_blobs(job.durable.entries)) {
        fail(job, "checkpoint_corrupt", "its checkpoint is missing or corrupt");
      }
    }
    return std::move(state_);
  }

  std::optional<SavedWork> load_work(const std::string& job) && {
    SavedWork work = read_work_rows(*backend_.database->reader(), job);
    return read_entry_blobs(work.entries) ? std::optional(std::move(work)) : std::nullopt;
  }

 private:
  void update_settings(std::uint32_t keep_jobs) {
    const PooledConnection sql = backend_.database->begin_write();
    check_kernel(*sql);
    upgrade_jobs(*sql);
    const auto setting = [&](const char* name) {
      return schema::kSettings.get(*sql, name).value_or("");
    };
    state_.scheduling = scheduling_mode(setting("scheduling")).value_or(SchedulingMode::kGlobal);
    state_.keep_jobs =
        std::max(keep_jobs, parse_integer<std::uint32_t>(setting("keep_jobs")).value_or(1));
    schema::kSettings.put(*sql, {"keep_jobs", 0, std::to_string(state_.keep_jobs)});
    schema::kSettings.put(*sql, {"kernel", 0, chosen_kernel_name()});
    kernel_id_ = schema::kSettings.get(*sql, "kernel_id").value_or("");
    sql->commit();
  }

  /// Fails the unfinished jobs whose arithmetic has changed, as the Eigen kernel's does on another
  /// CPU. Refusing to start would instead tie the store's models and files to the old hardware.
  void adopt_kernel_id() {
    const std::string current = ml::arithmetic_id();
    if (kernel_id_ == current) {
      return;
    }
    const bool has_same_kernel = kernel_id_.substr(0, kernel_id_.find('+')) == ml::kernel_id();
    for (StoredJob& job : state_.jobs) {
      if ((!has_ended(job.state) || job.end.resumable) && (!has_same_kernel || trains_trees(job))) {
        fail(job,
             "kernel_changed",
             "the coordinator's kernel changed to " + current +
                 ", so the result would not be reproducible");
      }
    }
    const PooledConnection sql = backend_.database->begin_write();
    schema::kSettings.put(*sql, {"kernel_id", 0, current});
    sql->commit();
  }

  void read_rows() {
    const PooledConnection sql = backend_.database->reader();
    sql->begin_read();
    schema::kProgress.scan(*sql, [&](const Document& row) {
      progress_[row.name] = deserialize<JobProgress>(row.content);
    });
    schema::kOutputs.scan(*sql, [&](const Document& row) {
      outputs_[row.name][static_cast<std::uint64_t>(row.number)] =
          deserialize<BlobRef>(row.content);
    });
    std::map<std::int64_t, StoredJob> jobs;
    schema::kJobs.scan(*sql, [&](const Document& row) {
      jobs[row.number] = read_job(*sql, deserialize<JobAdded>(row.content));
    });
    for (auto& [order, job] : jobs) {
      state_.jobs.push_back(std::move(job));
    }
    state_.nodes = load_table<StoredNode>(*sql, schema::kNodes);
    std::ranges::sort(state_.nodes, {}, &StoredNode::address);
    state_.models = load_table<ModelVersion>(*sql, schema::kModels);
    state_.aliases = load_table<ModelAliases>(*sql, schema::kAliases);
    schema::kCalls.scan(
        *sql, [&](const Document& row) { state_.calls.push_back({row.content, row.number}); });
    std::ranges::sort(state_.calls, {}, &CallMade::made_ms);
  }

  /// Reads a job without the bytes of its blobs.
  StoredJob read_job(SqlConnection& sql, JobAdded added) {
    if (!progress_.contains(added.job)) {
      throw sql.name().corrupt("the progress of job " + added.job + " is missing");
    }
    const JobProgress& progress = progress_.at(added.job);
    StoredJob job = {
        .id = added.job,
        .definition = std::move(added.definition),
        .options = std::move(added.options),
        .submitted_ms = added.submitted_ms,
        .state = progress.state,
        .end = progress.end,
        .ended_ms = progress.ended_ms,
        .durable = {.summary = progress.summary, .outputs = std::move(outputs_[added.job])},
        .tallies = progress.tallies,
        .statistics = progress.statistics,
        .result_taken = progress.result_taken,
        .digest = added.digest};
    if (progress.run) {
      job.options.run = *progress.run;
    }
    job.is_named = progress.is_named ? *progress.is_named : !has_generated_name(job);
    if (has_ended(job.state)) {
      return job;
    }
    SavedWork work = read_work_rows(sql, job.id);
    job.durable.entries = std::move(work.entries);
    job.rounds = std::move(work.rounds);
    if (job.rounds.size() != progress.summary.round) {
      throw sql.name().corrupt("the history of job " + job.id + " is incomplete");
    }
    return job;
  }

  /// Drops the corrupt entries that are recomputable. Returns false if another one is corrupt.
  bool read_entry_blobs(std::map<std::uint32_t, job::Entry>& entries) {
    for (auto& [key, entry] : std::exchange(entries, {})) {
      if (std::ranges::all_of(entry.blobs, [&](Blob& part) { return read_bytes(part); })) {
        entries[key] = std::move(entry);
      } else if (!entry.recomputable) {
        return false;
      }
    }
    return true;
  }

  bool read_bytes(Blob& target) {
    SharedBytes& bytes = shared_bytes_[target.ref.digest];
    if (bytes == nullptr) {
      bytes = backend_.blobs->read(target.ref.digest.hex()).value_or(Blob()).bytes;
    }
    target.bytes = bytes;
    return bytes != nullptr;
  }

  void fail(StoredJob& job, const char* event, const std::string& cause) const {
    job.state = JobState::kFailed;
    job.end = {"internal", cause + "; submit the job again"};
    job.ended_ms = wall_now_ms();
    job.rounds.clear();
    job.durable.entries.clear();
    const Record record = StateChanged{job.id, job.state, job.end, job.ended_ms, job.tallies};
    commit_records(*backend_.blobs, {&record, 1});
    log_event({.level = LogLevel::kError,
               .event = event,
               .fields = {{"job", job.id}},
               .message = job.end.message});
  }

  const Backend& backend_;
  StoredState state_;
  std::string kernel_id_;  ///< Of the previous leader.
  std::map<std::string, JobProgress> progress_;
  std::map<std::string, std::map<std::uint64_t, BlobRef>> outputs_;
  // Jobs with the same weights or model share one copy in memory.
  std::map<Digest, SharedBytes> shared_bytes_;
};

}  // namespace

void check_kernel(SqlConnection& sql) {
  const std::optional<std::string> stored = schema::kSettings.get(sql, "kernel");
  if (stored && *stored != chosen_kernel_name()) {
    throw sql.name().refusal("was created with --kernel " + *stored +
                                 ", but the coordinator was started with " + chosen_kernel_name(),
                             "start with --kernel " + *stored);
  }
}

std::optional<SavedWork> load_saved_work(const Backend& backend, const std::string& job) {
  return StateLoader(backend).load_work(job);
}

StoredState load_stored_state(const Backend& backend, std::uint32_t keep_jobs) try {
  return StateLoader(backend).load(keep_jobs);
} catch (const Error& error) {
  throw as_startup_error(error);
}

}  // namespace gradmill::coordinator::storage
