// Assigns tasks and speculative copies to slots (rules 6 and 8).
#pragma once

#include "coordinator/scheduler/state.h"

namespace gradmill::coordinator::sched {

/// Lets the best-ranked job that can start a task do so, until no job can.
void place_tasks(ClusterState& state);

/// Starts copies of stragglers on the slots that place_tasks() has left idle.
void copy_stragglers(ClusterState& state);

}  // namespace gradmill::coordinator::sched
