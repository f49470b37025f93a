// The capacity timeout, which fails a job that no node accepts (rule 6).
#pragma once

#include <string>

#include "coordinator/scheduler/state.h"

namespace gradmill::coordinator::sched {

/// Fails the jobs that have been stalled for the capacity timeout. Waiting for nodes that are doing
/// other work is not a stall. Follows place_tasks().
void enforce_capacity_timeout(ClusterState& state);

/// Excludes the time since the previous event from all stalls if nodes were on their way.
void discount_provisioning_time(ClusterState& state, Duration elapsed);

/// Explains for each node why it takes none of the run's tasks.
[[nodiscard]] std::string describe_capacity(const ClusterState& state, const Run& run);

/// Explains a node's lack of a runtime, in a phrase that follows the node's name.
[[nodiscard]] std::string describe_missing_runtime(const Run& run, const Node& node);

}  // namespace gradmill::coordinator::sched
