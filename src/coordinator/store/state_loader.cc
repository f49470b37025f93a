#include "coordinator/store/state_loader.h"

#include <algorithm>
#include <cstring>
#include <map>

#include "base/event_log.h"
#include "base/number.h"
#include "base/utc_time.h"
#include "coordinator/store/codec.h"
#include "coordinator/store/record_writer.h"
#include "coordinator/store/sql/schema.h"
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

template <class T>
std::vector<T> load_job_rows(SqlConnection& sql,
                             const DocumentTable& table,
                             const std::string& job) {
  std::vector<T> values;
  for (const Document& row : table.range(sql, job)) {
    values.push_back(deserialize<T>(row.content));
  }
  return values;
}

class StateLoader {
 public:
  explicit StateLoader(const Backend& backend) : backend_(backend) {}

  StoredState load(std::uint32_t keep_jobs) && {
    state_.coordinator = backend_.id;
    state_.epoch = backend_.database->epoch();
    update_settings(keep_jobs);
    read_rows();
    for (StoredJob& job : state_.jobs) {
      if (!has_ended(job.state) && !read_checkpoint(job)) {
        fail(job);
      }
      // A corrupt fit is simply computed again.
      for (FinishedFit& fit : std::exchange(job.fits, {})) {
        if (read_bytes(fit.result)) {
          job.fits.push_back(std::move(fit));
        }
      }
    }
    return std::move(state_);
  }

 private:
  void update_settings(std::uint32_t keep_jobs) {
    const PooledConnection sql = backend_.database->begin_write();
    check_kernel(*sql);
    const auto setting = [&](const char* name) {
      return schema::kSettings.get(*sql, name).value_or("");
    };
    state_.scheduling = scheduling_mode(setting("scheduling")).value_or(SchedulingMode::kGlobal);
    state_.keep_jobs =
        std::max(keep_jobs, parse_integer<std::uint32_t>(setting("keep_jobs")).value_or(1));
    schema::kSettings.put(*sql, {"keep_jobs", 0, std::to_string(state_.keep_jobs)});
    schema::kSettings.put(*sql, {"kernel", 0, chosen_kernel_name()});
    sql->commit();
  }

  void read_rows() {
    const PooledConnection sql = backend_.database->reader();
    sql->begin_read();
    schema::kProgress.scan(*sql, [&](const Document& row) {
      progress_[row.name] = deserialize<JobProgress>(row.content);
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
    schema::kCalls.scan(*sql, [&](const Document& row) {
      state_.calls.push_back({row.content, row.number});
    });
    std::ranges::sort(state_.calls, {}, &CallMade::made_ms);
  }

  /// Reads a job without the bytes of its blobs.
  StoredJob read_job(SqlConnection& sql, JobAdded added) const {
    if (!progress_.contains(added.job)) {
      throw sql.name().corrupt("the progress of job " + added.job + " is missing");
    }
    const JobProgress& progress = progress_.at(added.job);
    StoredJob job;
    job.job = std::move(added.job);
    job.specification = std::move(added.specification);
    job.shard_rows = std::move(added.shard_rows);
    job.submitted_ms = added.submitted_ms;
    job.priority = added.priority;
    job.model = std::move(added.model);
    job.inputs = std::move(added.inputs);
    job.state = progress.state;
    job.place = progress.place;
    job.end = progress.end;
    job.ended_ms = progress.ended_ms;
    job.checkpoint = progress.checkpoint;
    job.checkpoint.server = std::make_shared<const ml::ServerState>();
    job.validation_error = progress.validation_error;
    job.tallies = progress.tallies;
    job.batch_rows = progress.batch_rows;
    job.statistics = progress.statistics;
    job.result_taken = progress.result_taken;
    if (progress.predicted_rows > 0) {
      job.predicted = load_job_rows<PredictedRange>(sql, schema::kPredictions, job.job);
    }
    if (!has_ended(job.state)) {
      job.rounds = load_job_rows<RoundReport>(sql, schema::kRounds, job.job);
      job.fits = load_job_rows<FinishedFit>(sql, schema::kFits, job.job);
    }
    std::uint64_t predicted_rows = 0;
    for (const PredictedRange& range : job.predicted) {
      predicted_rows += range.rows;
    }
    if (predicted_rows != progress.predicted_rows ||
        (!has_ended(job.state) && job.rounds.size() != job.checkpoint.round)) {
      throw sql.name().corrupt("the history of job " + job.job + " is incomplete");
    }
    return job;
  }

  /// Returns false, and leaves the job unchanged, if any part of its checkpoint is corrupt.
  bool read_checkpoint(StoredJob& job) {
    const JobProgress& progress = progress_.at(job.job);
    Checkpoint checkpoint = job.checkpoint;
    ml::ServerState server;
    if (!read_bytes(checkpoint.weights) ||
        (checkpoint.best_round > 0 && !read_bytes(checkpoint.best_weights)) ||
        (progress.first_moment && !read_moment(progress.first_moment->ref, server.first)) ||
        (progress.second_moment && !read_moment(progress.second_moment->ref, server.second))) {
      return false;
    }
    checkpoint.server = std::make_shared<const ml::ServerState>(std::move(server));
    job.checkpoint = std::move(checkpoint);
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

  bool read_moment(const BlobRef& ref, std::vector<double>& values) const {
    const std::optional<Blob> found = backend_.blobs->read(ref.digest.hex());
    if (found) {
      values.resize(found->bytes->size() / sizeof(double));
      std::memcpy(values.data(), found->bytes->data(), values.size() * sizeof(double));
    }
    return found.has_value();
  }

  void fail(StoredJob& job) const {
    job.state = JobState::kFailed;
    job.end = {"internal", "its checkpoint is missing or corrupt; submit the job again"};
    job.ended_ms = wall_now_ms();
    job.place = 0;
    job.rounds.clear();
    job.fits.clear();
    const Record record = StateChanged{job.job, job.state, job.end, job.ended_ms, job.tallies};
    commit_records(*backend_.blobs, {&record, 1});
    log_event({.level = LogLevel::kError,
               .event = "checkpoint_corrupt",
               .fields = {{"job", job.job}},
               .message = job.end.message});
  }

  const Backend& backend_;
  StoredState state_;
  std::map<std::string, JobProgress> progress_;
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

StoredState load_stored_state(const Backend& backend, std::uint32_t keep_jobs) try {
  return StateLoader(backend).load(keep_jobs);
} catch (const Error& error) {
  throw as_startup_error(error);
}

}  // namespace gradmill::coordinator::storage
