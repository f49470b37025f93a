// What clients ask of jobs that are here.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <wire/coordinator_types.h>

#include "base/keyed_lines.h"
#include "coordinator/core/kinds/prediction.h"
#include "coordinator/service/durable_calls.h"
#include "coordinator/service/model_service.h"
#include "coordinator/service/shared_scheduler.h"
#include "coordinator/service/statistics/job_recorders.h"
#include "protocol/job_status.h"

namespace gradmill::wire {
class AnswerRoom;
}

namespace gradmill::coordinator {

/// A place in the list of jobs: that of a job, or, once it is gone, of its time.
struct JobCursor {
  std::string job;
  std::int64_t submitted_ms = 0;
};

/// Thread-safe. Changes are durable on return, and a `call` is as in DurableCalls; they throw
/// Error(kFailed) if the store cannot take them.
class JobService {
 public:
  /// All must outlive it. `recorders` are read under the scheduler's lock.
  JobService(SharedScheduler& scheduler,
             DurableCalls& calls,
             JobStore& store,
             const ModelService& models,
             JobRecorders& recorders)
      : scheduler_(scheduler),
        calls_(calls),
        store_(store),
        models_(models),
        job_recorders_(recorders) {}

  /// How the job stands: at once if it has changed since query.version, else when it changes or
  /// after `wait`. Throws Error(kNotFound).
  [[nodiscard]] wire::JobStatus follow(const JobQuery& query, std::chrono::milliseconds wait);
  /// Cancels, pauses or resumes the job, which does nothing to one that has ended; returns once
  /// every node has acknowledged it, or after `wait`. Throws Error(kNotFound).
  wire::ControlJobResponse control(const std::string& job,
                                   JobCommand command,
                                   std::chrono::milliseconds wait,
                                   const std::string& call = {});
  /// The newest jobs, or those older than `after`, newest first; all of them if `limit` is 0.
  [[nodiscard]] std::vector<wire::JobSummary> list(std::uint32_t limit,
                                                   const std::optional<JobCursor>& after = {});
  /// The jobs that have not ended, and those that are not among `ended` by their number. Afterwards
  /// that has the ids of all ended jobs that are still here.
  [[nodiscard]] std::vector<wire::JobSummary> list_beyond(
      std::vector<std::pair<JobNumber, std::string>>& ended);
  /// Throws Error(kNotFound).
  [[nodiscard]] wire::GetJobResponse details(const std::string& job);
  /// As lists have the job. Throws Error(kNotFound).
  [[nodiscard]] wire::JobSummary summary(const std::string& job);
  /// Which node has what of the job, and why the others do not. Throws Error(kNotFound).
  [[nodiscard]] wire::ExplainJobResponse explain(const std::string& job);
  /// Events after `after`, once there are any, the job has ended, or after `wait`. Throws
  /// Error(kNotFound).
  [[nodiscard]] wire::JobLogsResponse logs(const std::string& job,
                                           std::uint64_t after,
                                           std::chrono::milliseconds wait);
  /// The lowest sequence from `after` on behind which the log has at most `count` events.
  [[nodiscard]] std::uint64_t before_last_events(const std::string& id,
                                                 std::uint64_t after,
                                                 std::uint32_t count);
  /// Predictions of a prediction job from `first_row` on, at most `rows_max`: once there are any,
  /// the job has ended, or after `wait`. Throws Error(kNotFound), Error(kInvalidInput) for another
  /// kind of job or a row beyond the last one, Error(kFailed) if they can no longer be read. A
  /// `caller`'s reads go one after the other; Error(kUnavailable) if his turn takes seconds.
  [[nodiscard]] JobPredictions predictions(const std::string& job,
                                           std::uint64_t first_row,
                                           std::uint32_t rows_max,
                                           std::chrono::milliseconds wait,
                                           const std::string& caller = "");
  /// Batches of the prediction job that no node has yet are made anew, of so many rows. Throws
  /// Error(kNotFound), and Error(kInvalidInput) for another kind of job, one that has ended, or a
  /// size that batches cannot have.
  void set_batch_rows(const std::string& job,
                      std::uint32_t batch_rows,
                      const std::string& call = {});
  /// How long its tasks took. Throws Error(kNotFound).
  [[nodiscard]] wire::JobStatisticsResponse statistics(const std::string& job);

 private:
  [[nodiscard]] wire::JobSummary summary_of(const Job& job);
  /// What holds the job up, for people.
  [[nodiscard]] std::string notice_of(const Job& job);
  /// Without reports of rounds.
  [[nodiscard]] wire::JobStatus status_of(const Job& job, wire::AnswerRoom& room);
  /// Throws Error(kInvalidInput) unless it is a prediction job.
  [[nodiscard]] const PredictionProgress& prediction_at(const std::string& job) const;

  SharedScheduler& scheduler_;
  DurableCalls& calls_;
  JobStore& store_;
  const ModelService& models_;
  JobRecorders& job_recorders_;
  KeyedLines<std::string> readers_;  // of predictions, by caller
};

}  // namespace gradmill::coordinator
