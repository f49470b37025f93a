// Jobs that no node accepts: they wait, or fail after the capacity timeout (rule 6).
#pragma once

#include <string>

#include "coordinator/scheduler/state.h"

namespace gradmill::coordinator::sched {

/// Fails the jobs that have been stalled for the capacity timeout. Waiting for nodes that are doing
/// other work is not a stall. Follows place_tasks().
void enforce_capacity_timeout(ClusterState& state);

/// Excludes the time since the previous event from the stalls of the jobs that were entitled to
/// wait: for requested nodes or, without an explicit timeout, for absent nodes.
void discount_waiting_time(ClusterState& state, Duration elapsed);

/// Wakes a job's followers when it starts or stops waiting for nodes, and logs a lasting wait.
void report_waiting_jobs(ClusterState& state);

/// Explains for each node why it takes none of the run's tasks.
[[nodiscard]] std::string describe_capacity(const ClusterState& state, const Run& run);

/// Explains a node's lack of a runtime, in a phrase that follows the node's name.
[[nodiscard]] std::string describe_missing_runtime(const Run& run, const Node& node);

}  // namespace gradmill::coordinator::sched
