// How far a job has come, and how long it will still take.
#pragma once

#include <optional>

#include "coordinator/scheduler/state.h"

namespace gradmill::coordinator::sched {

/// Returns the completed fraction of a job's work, from 0 to 1.
[[nodiscard]] double fraction_done(const JobEntry& job);

/// Sets the baseline of each run that has just made its first progress. That first step would
/// distort the rate, because it includes uploads and the work in a restored checkpoint.
void set_progress_baselines(ClusterState& state);

/// Extrapolates the run's progress since its baseline. Returns nullopt if there has been none.
[[nodiscard]] std::optional<double> estimate_seconds_left(const Run& run, TimePoint now);

}  // namespace gradmill::coordinator::sched
