// What the scheduler is told at its start.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

#include "coordinator/core/nodes/node_registry.h"
#include "protocol/job_priority.h"
#include "protocol/retention.h"

namespace gradmill::coordinator {

struct SchedulerOptions {
  Duration capacity_timeout = std::chrono::seconds(60);
  FailureDetection detection{};
  /// A round is held back while an earlier one has waited for longer to be durable, so that a crash
  /// costs no more than this of finished rounds.
  Duration unsaved_max = std::chrono::milliseconds(50);
  /// Its age is not applied here: see Scheduler::remove(). Jobs whose result somebody may still
  /// need go last.
  Retention retention{};
  /// Of one priority, at a time; the others wait in line. However many jobs run, one that is more
  /// urgent than they are is not kept waiting.
  std::size_t running_jobs_max = 16;
  /// A job that has run for so long gives its place up to one that waits in line. In training it
  /// has finished so many rounds by then, since those that are under way are lost.
  Duration turn = std::chrono::minutes(10);
  std::uint32_t turn_rounds = 20;
  /// Of a round that grows, beyond the first that is not saved: so many that nodes never wait for
  /// more, and few enough to look through.
  std::size_t tasks_ahead = 4096;
  SchedulingMode scheduling = SchedulingMode::kGlobal;
  std::uint64_t epoch = 1;   ///< Of this start: offers of different starts have different numbers.
  std::int64_t wall_ms = 0;  ///< What the clock on the wall shows, since 1970, at TimePoint{}.
  std::uint64_t seed = 1;    ///< Of the jitter; the policy has its own.

  /// What the clock on the wall shows at `now`, in milliseconds since 1970.
  [[nodiscard]] std::int64_t wall_ms_at(TimePoint now) const {
    return wall_ms +
           std::chrono::duration_cast<std::chrono::milliseconds>(now.time_since_epoch()).count();
  }
};

}  // namespace gradmill::coordinator
