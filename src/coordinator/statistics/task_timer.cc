#include "coordinator/statistics/task_timer.h"

#include <algorithm>
#include <chrono>

namespace gradmill::coordinator {

void TaskTimer::attempt_started(const StartAttempt& attempt, TimePoint now) {
  const TaskId& task = attempt.request.id;
  jobs_[task.job].running[task] = {attempt.ready_at, now, attempt.task->rows};
}

std::optional<QueryTiming> TaskTimer::attempt_ended(const TaskId& task,
                                                    const AttemptOutcome& outcome,
                                                    TimePoint now) {
  const auto found = jobs_.find(task.job);
  if (found == jobs_.end()) {
    return std::nullopt;
  }
  JobTimes& times = found->second;
  const auto attempt = times.running.extract(task);
  const bool has_yielded = outcome.status == AttemptStatus::kYielded;
  if (!attempt || (outcome.status != AttemptStatus::kDone && !has_yielded)) {
    return std::nullopt;
  }

  const Start& start = attempt.mapped();
  // A node cannot have computed for longer than it had the task.
  const std::chrono::duration<double> compute(
      std::min(outcome.result.compute_seconds, to_seconds(now - start.started_at)));
  const auto earlier = times.yielded.extract(task.key());
  QueryTiming timing = earlier ? earlier.mapped() : QueryTiming{.rows = start.rows};
  timing.queue += start.started_at - start.ready_at;
  timing.compute += std::chrono::duration_cast<Duration>(compute);
  timing.total += now - start.ready_at;
  if (has_yielded) {
    times.yielded[task.key()] = timing;
    return std::nullopt;
  }
  return timing;
}

}  // namespace gradmill::coordinator
