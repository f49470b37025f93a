// Divides the nodes among the jobs in local mode.
#pragma once

#include <map>
#include <vector>

#include "coordinator/scheduler/views.h"

namespace gradmill::coordinator::sched {

/// The nodes assigned to each job, in ascending order.
using Partition = std::map<JobNumber, std::vector<NodeId>>;

/// Apportions `nodes` by the largest remainder method in proportion to the positive `demands`, with
/// at least one node per job, moving as few as possible from their job in `previous`. If there are
/// more jobs than nodes, the jobs share them round-robin.
[[nodiscard]] Partition partition_nodes(const std::vector<NodeId>& nodes,
                                        const std::map<JobNumber, double>& demands,
                                        const Partition& previous);

}  // namespace gradmill::coordinator::sched
