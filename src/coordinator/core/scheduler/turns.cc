#include "coordinator/core/scheduler/turns.h"

namespace gradmill::coordinator {

Job* Turns::next_to_yield(TimePoint now) const {
  if (jobs_.line().empty()) {
    return nullptr;
  }
  Job* longest = nullptr;
  for (const auto& [number, job] : jobs_.running()) {
    if (has_had_turn(*job, now) && (longest == nullptr || job->started_at < longest->started_at) &&
        jobs_.is_place_wanted(job->priority.level, options_.running_jobs_max)) {
      longest = job;
    }
  }
  return longest;
}

bool Turns::has_had_turn(const Job& job, TimePoint now) const {
  return now - job.started_at >= options_.turn && !job.move &&
         job.work->has_had_turn(job.done_before, options_.turn_rounds);
}

}  // namespace gradmill::coordinator
