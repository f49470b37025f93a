// Asks fits to yield with a checkpoint (rule 5).
#pragma once

#include "coordinator/scheduler/state.h"

namespace gradmill::coordinator::sched {

/// Requests a yield from each fit that is due for a checkpoint, runs on a node that its job may no
/// longer use, or occupies a slot that a better-ranked job is waiting for. Follows place_tasks().
void preempt_fits(ClusterState& state);

}  // namespace gradmill::coordinator::sched
