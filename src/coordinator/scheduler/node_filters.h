// Determines the nodes that each job may use (rule 7).
#pragma once

#include "coordinator/scheduler/state.h"

namespace gradmill::coordinator::sched {

/// Recomputes the partition and Run::eligible if a node has changed or the filters have expired.
void update_eligible_nodes(ClusterState& state);

}  // namespace gradmill::coordinator::sched
