// Placement by earliest expected finish time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <random>
#include <span>
#include <string_view>

#include "coordinator/scheduler/policy/policy.h"

namespace gradmill::coordinator {

/// Picks the node with the earliest expected finish time, breaking ties at random.
///
/// If a full node would finish all waiting tasks before any free node finishes one, the choice is
/// postponed. A node of unknown speed is assumed to be as fast as the fastest.
class LoadBalancingPolicy final : public Policy {
 public:
  static constexpr std::string_view kName = "load-balancing";

  explicit LoadBalancingPolicy(std::uint64_t seed) : generator_(seed) {}
  [[nodiscard]] std::string_view name() const override { return kName; }
  [[nodiscard]] std::optional<NodeId> pick(std::span<const NodeView> nodes,
                                           std::size_t waiting) override;
  [[nodiscard]] LoadRule load_rule() const override { return LoadRule::kRefuseOrDelay; }

 private:
  std::mt19937_64 generator_;
};

}  // namespace gradmill::coordinator
