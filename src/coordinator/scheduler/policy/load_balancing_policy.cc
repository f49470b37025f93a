#include "coordinator/scheduler/policy/load_balancing_policy.h"

#include <algorithm>
#include <cstddef>
#include <limits>
#include <optional>
#include <span>
#include <vector>

#include "coordinator/scheduler/policy/uniform_index.h"

namespace gradmill::coordinator {
namespace {

/// Estimates when a free node would finish one task, or a full node all `waiting` tasks.
double expected_finish(const NodeView& node, double seconds_per_row, std::size_t waiting) {
  const double queued =
      node.has_free_slot()
          ? 0.0
          : static_cast<double>(node.in_flight - node.slots + waiting) / node.slots;
  // A refusal costs only a round trip, so refusals at most double the estimate.
  return seconds_per_row * (1.0 + queued) * (1.0 + std::clamp(node.refusal_share, 0.0, 1.0));
}

double fastest_of(std::span<const NodeView> nodes) {
  double fastest = 0;
  for (const NodeView& node : nodes) {
    if (node.seconds_per_row > 0 && (fastest == 0 || node.seconds_per_row < fastest)) {
      fastest = node.seconds_per_row;
    }
  }
  return fastest > 0 ? fastest : 1;
}

}  // namespace

std::optional<NodeId> LoadBalancingPolicy::pick(std::span<const NodeView> nodes,
                                                std::size_t waiting) {
  const double fastest = fastest_of(nodes);
  double earliest = std::numeric_limits<double>::infinity();
  std::vector<NodeId> best;
  for (const NodeView& node : nodes) {
    const double finish =
        expected_finish(node, node.seconds_per_row > 0 ? node.seconds_per_row : fastest, waiting);
    if (finish < earliest) {
      earliest = finish;
      best.clear();
    }
    if (finish == earliest && node.has_free_slot()) {
      best.push_back(node.id);
    }
  }
  if (best.empty()) {
    return std::nullopt;
  }
  return best[uniform_index(generator_, best.size())];
}

}  // namespace gradmill::coordinator
