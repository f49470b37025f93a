// Counts the slots that a job can get.
#pragma once

#include <algorithm>
#include <span>

#include <wire/coordinator_types.h>

#include "protocol/node_filter.h"

namespace gradmill::wire {

/// Returns the slots of the live nodes that `filter` allows, and at least 1.
[[nodiscard]] inline std::uint64_t usable_slots(std::span<const NodeStatus> nodes,
                                                const NodeFilter& filter) {
  std::int64_t slots = 0;
  for (const NodeStatus& node : nodes) {
    const bool is_allowed = filter.empty() || std::ranges::count(filter, node.node) > 0 ||
                            std::ranges::count(filter, node.name) > 0;
    slots += is_allowed && node.state == NodeState::ALIVE ? node.slots : 0;
  }
  return static_cast<std::uint64_t>(std::max<std::int64_t>(slots, 1));
}

}  // namespace gradmill::wire
