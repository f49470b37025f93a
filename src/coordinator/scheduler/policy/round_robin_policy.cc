#include "coordinator/scheduler/policy/round_robin_policy.h"

#include <algorithm>
#include <limits>

namespace gradmill::coordinator {

std::optional<NodeId> RoundRobinPolicy::pick(std::span<const NodeView> nodes,
                                             std::size_t /*waiting*/) {
  if (nodes.empty()) {
    return std::nullopt;
  }
  // Unsigned differences wrap around, so the ids below next_ come last.
  NodeId ahead = std::numeric_limits<NodeId>::max();
  for (const NodeView& node : nodes) {
    ahead = std::min<NodeId>(ahead, node.id - next_);
  }
  next_ += ahead;
  return next_++;
}

}  // namespace gradmill::coordinator
