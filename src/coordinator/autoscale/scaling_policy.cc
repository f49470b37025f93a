#include "coordinator/autoscale/scaling_policy.h"

#include <algorithm>

namespace gradmill::coordinator {

ScalingPolicy::ScalingPolicy(const ScalingRule& rule, std::uint32_t existing_nodes, TimePoint now)
    : rule_(rule) {
  record(existing_nodes, now);
}

std::uint32_t ScalingPolicy::decide(std::uint64_t demanded_slots, TimePoint now) {
  std::erase_if(last_needed_,
                [&](const auto& entry) { return now - entry.second >= rule_.scale_down_after; });
  record((demanded_slots + rule_.node_slots - 1) / rule_.node_slots, now);
  return last_needed_.rbegin()->first;
}

void ScalingPolicy::record(std::uint64_t nodes, TimePoint now) {
  const auto allowed = std::clamp<std::uint64_t>(nodes, rule_.min_nodes, rule_.max_nodes);
  last_needed_[static_cast<std::uint32_t>(allowed)] = now;
}

}  // namespace gradmill::coordinator
