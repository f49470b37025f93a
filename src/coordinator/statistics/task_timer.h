// Measures the queueing and compute time of tasks.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "coordinator/scheduler/action.h"
#include "coordinator/statistics/query_recorder.h"

namespace gradmill::coordinator {

/// Times each task over all its attempts, so that a fit that yields still counts as one query. Not
/// thread-safe.
class TaskTimer {
 public:
  void attempt_started(const StartAttempt& attempt, TimePoint now);

  /// Returns the timing of the whole task if this attempt has finished it.
  [[nodiscard]] std::optional<QueryTiming> attempt_ended(const TaskId& task,
                                                         const AttemptOutcome& outcome,
                                                         TimePoint now);

  /// Drops the state of a job that has ended.
  void forget(const std::string& job) { jobs_.erase(job); }

 private:
  struct Start {
    TimePoint ready_at;
    TimePoint started_at;
    std::uint64_t rows = 0;
  };
  struct JobTimes {
    std::map<TaskId, Start> running;
    std::map<TaskKey, QueryTiming> yielded;  // The sums over a task's earlier attempts.
  };

  std::map<std::string, JobTimes> jobs_;
};

}  // namespace gradmill::coordinator
