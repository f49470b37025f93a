// Time slicing between jobs of the same priority.
#pragma once

#include "coordinator/core/job/job_table.h"
#include "coordinator/core/scheduler/scheduler_options.h"

namespace gradmill::coordinator {

/// Decides which queued job starts and which running job is requeued. Changes no job.
class Turns {
 public:
  /// Both arguments must outlive this object.
  Turns(const SchedulerOptions& options, const JobTable& jobs) : options_(options), jobs_(jobs) {}

  /// Returns the queued job that may start now, or null.
  [[nodiscard]] Job* next_to_start() const {
    return jobs_.next_to_start(options_.running_jobs_max);
  }
  /// Returns the longest-running job whose time slice has expired while a job of the same priority
  /// is queued, or null.
  [[nodiscard]] Job* next_to_yield(TimePoint now) const;

 private:
  [[nodiscard]] bool has_had_turn(const Job& job, TimePoint now) const;

  const SchedulerOptions& options_;
  const JobTable& jobs_;
};

}  // namespace gradmill::coordinator
