// Explains to users what a job is doing and what it is waiting for.
#pragma once

#include <vector>

#include "coordinator/scheduler/state.h"

namespace gradmill::coordinator::sched {

// These implement Scheduler::activity() and Scheduler::explain().
[[nodiscard]] JobActivity describe_activity(const ClusterState& state,
                                            const JobEntry& job,
                                            TimePoint now);
[[nodiscard]] std::vector<NodeExplanation> explain_nodes(const ClusterState& state,
                                                         const JobEntry& job,
                                                         TimePoint now);

}  // namespace gradmill::coordinator::sched
