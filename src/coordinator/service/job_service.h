// Serves the requests about existing jobs.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <wire/coordinator_types.h>

#include "coordinator/service/blob_repository.h"
#include "coordinator/service/durable_calls.h"
#include "coordinator/service/job_computations.h"
#include "coordinator/service/model_service.h"
#include "coordinator/service/shared_scheduler.h"
#include "coordinator/statistics/job_recorders.h"
#include "protocol/job_status.h"

namespace gradmill::wire {
class ResponseBudget;
}

namespace gradmill::coordinator {

/// A position in the job list. The time locates it after the job has been deleted.
struct JobCursor {
  std::string job;
  std::int64_t submitted_ms = 0;
};

/// An ended job as a poller has seen it. Resuming the job changes its revision.
struct EndedJob {
  JobNumber number = 0;
  std::uint64_t revision = 0;
  JobCursor identity;

  bool operator<(const EndedJob& other) const {
    return std::pair(number, revision) < std::pair(other.number, other.revision);
  }
};

/// Thread-safe. Methods that take a job id throw Error(kNotFound) for an unknown job. See
/// DurableCalls for `call` and for the durability of changes.
class JobService {
 public:
  /// The arguments must outlive this object. The scheduler's lock guards `recorders`.
  JobService(SharedScheduler& scheduler,
             DurableCalls& calls,
             const JobComputations& computations,
             BlobRepository& blobs,
             const ModelService& models,
             JobRecorders& recorders)
      : scheduler_(scheduler),
        calls_(calls),
        computations_(computations),
        store_(blobs.store()),
        blobs_(blobs),
        models_(models),
        job_recorders_(recorders) {}

  /// Returns a job's status as soon as it is newer than `query.version`, or after `wait`.
  [[nodiscard]] wire::JobStatus follow(const JobQuery& query, std::chrono::milliseconds wait);
  /// Cancels, pauses or resumes a job. Returns once the command has taken effect, or after `wait`.
  /// Pausing or resuming an ended job throws Error(kInvalidInput), unless it resumes a resumable
  /// failure. That throws Error(kFailed) if the checkpoint is corrupt.
  wire::ControlJobResponse control(const std::string& job,
                                   JobCommand command,
                                   std::chrono::milliseconds wait,
                                   const std::string& call = {});
  /// Changes a job's name, tags or note durably, and returns the result. Throws
  /// Error(kInvalidInput) like check_run_info(), or for an empty name.
  wire::RunInfo annotate(const wire::AnnotateJobRequest& request, const std::string& call = {});
  /// Returns up to `limit` jobs (0 for all), newest first, starting behind `after`.
  [[nodiscard]] std::vector<wire::JobSummary> list(std::uint32_t limit,
                                                   const std::optional<JobCursor>& after = {});
  /// Returns the jobs that are not in `ended`, and then sets `ended` to all ended jobs. A poller
  /// thereby sees each ended job once.
  [[nodiscard]] std::vector<wire::JobSummary> list_beyond(std::vector<EndedJob>& ended);
  /// Returns a job's status, specification and options.
  [[nodiscard]] wire::GetJobResponse details(const std::string& job);
  /// Returns a job's SubmitOptions::inputs.
  [[nodiscard]] std::vector<FileRef> inputs(const std::string& job);
  /// Counts the ended jobs that are kept so that their results can be fetched.
  [[nodiscard]] std::size_t unfetched();
  /// Returns a job's entry in the job list.
  [[nodiscard]] wire::JobSummary summary(const std::string& job);
  /// Explains what each node does for a job, or why it does nothing.
  [[nodiscard]] wire::ExplainJobResponse explain(const std::string& job);
  /// Returns the events after sequence number `after`. Waits up to `wait` if there are none and the
  /// job has not ended.
  [[nodiscard]] wire::JobLogsResponse logs(const std::string& job,
                                           std::uint64_t after,
                                           std::chrono::milliseconds wait);
  /// Returns the value of `after` that limits logs() to the last `count` events.
  [[nodiscard]] std::uint64_t before_last_events(const std::string& id,
                                                 std::uint64_t after,
                                                 std::uint32_t count);
  /// Returns up to `rows_max` predictions from `first_row` on, and waits like logs(). Throws
  /// Error(kInvalidInput) for a training job or a row out of range, and Error(kFailed) if the
  /// predictions are lost.
  [[nodiscard]] JobPredictions predictions(const std::string& job,
                                           std::uint64_t first_row,
                                           std::uint32_t rows_max,
                                           std::chrono::milliseconds wait);
  /// Sets the size of a prediction job's remaining batches. Throws Error(kInvalidInput) for a
  /// training job, an ended job or an invalid size.
  void set_batch_rows(const std::string& job,
                      std::uint32_t batch_rows,
                      const std::string& call = {});
  /// Returns the latency and throughput of a job's tasks.
  [[nodiscard]] wire::JobStatisticsResponse statistics(const std::string& job);

 private:
  /// Resumes a failed job. Releases `lock` while it reads the job's work from the store.
  void resume_failed(SharedScheduler::Lock& lock, const std::string& id, const std::string& call);
  [[nodiscard]] wire::JobSummary summary_of(const Job& job);
  /// Returns the store's error if it blocks the job, and otherwise the scheduler's notice.
  [[nodiscard]] std::string notice_of(const Job& job, const JobActivity& activity);
  /// Returns a job's status without round reports.
  [[nodiscard]] wire::JobStatus status_of(const Job& job,
                                          bool with_curves,
                                          wire::ResponseBudget& budget);
  /// Throws Error(kInvalidInput) unless the job is a prediction job.
  [[nodiscard]] const Job& prediction_job(const std::string& id) const;

  SharedScheduler& scheduler_;
  DurableCalls& calls_;
  const JobComputations& computations_;
  JobStore& store_;
  BlobRepository& blobs_;
  const ModelService& models_;
  JobRecorders& job_recorders_;
};

}  // namespace gradmill::coordinator
