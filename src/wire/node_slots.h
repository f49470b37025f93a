// What the nodes of a cluster can offer a job.
#pragma once

#include <algorithm>
#include <span>

#include <wire/coordinator_types.h>

#include "protocol/node_filter.h"
#include "protocol/node_status.h"

namespace gradmill::wire {

/// Returns whether `filter` allows the node.
[[nodiscard]] inline bool is_selected(const NodeStatus& node, const NodeFilter& filter) {
  return filter.empty() || std::ranges::contains(filter, node.node) ||
         std::ranges::contains(filter, node.name);
}

/// Returns the slots of the live nodes that `filter` allows, and at least 1.
[[nodiscard]] inline std::uint64_t usable_slots(std::span<const NodeStatus> nodes,
                                                const NodeFilter& filter) {
  std::int64_t slots = 0;
  for (const NodeStatus& node : nodes) {
    slots += is_selected(node, filter) && node.state == NodeState::ALIVE ? node.slots : 0;
  }
  return static_cast<std::uint64_t>(std::max<std::int64_t>(slots, 1));
}

/// Throws Error(kInvalidInput) if all nodes that `filter` allows are known to lack the extra
/// `finetune`, and Error(kNotFound) if it names an unknown node.
inline void check_finetune_nodes(std::span<const NodeStatus> nodes, const NodeFilter& filter) {
  for (const std::string& name : filter) {
    if (std::ranges::none_of(nodes, [&](const auto& node) { return is_selected(node, {name}); })) {
      throw unknown_node_error(name);
    }
  }
  const auto may_train = [&](const NodeStatus& node) {
    return is_selected(node, filter) && node.state != NodeState::LEFT &&
           (!node.__isset.last_contact_seconds_ago || !node.finetune_runtime.empty());
  };
  if (std::ranges::none_of(nodes, may_train)) {
    throw no_finetune_node_error(!filter.empty());
  }
}

}  // namespace gradmill::wire
