// Describes nodes to clients.
#pragma once

#include <wire/coordinator_types.h>

#include "coordinator/scheduler/scheduler.h"

namespace gradmill::coordinator {

/// Returns the scheduler's view of a node. The caller adds the traffic and the loaded models.
[[nodiscard]] wire::NodeStatus report_node(const Scheduler& scheduler, NodeId id, TimePoint now);

}  // namespace gradmill::coordinator
