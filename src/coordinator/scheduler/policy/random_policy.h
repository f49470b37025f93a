// Random placement.
#pragma once

#include <random>

#include "coordinator/scheduler/policy/policy.h"

namespace gradmill::coordinator {

/// Picks uniformly among the nodes, whether or not they are full.
class RandomPolicy final : public Policy {
 public:
  static constexpr std::string_view kName = "random";

  explicit RandomPolicy(std::uint64_t seed) : generator_(seed) {}
  [[nodiscard]] std::string_view name() const override { return kName; }
  [[nodiscard]] std::optional<NodeId> pick(std::span<const NodeView> nodes,
                                           std::size_t waiting) override;
  [[nodiscard]] LoadRule load_rule() const override { return LoadRule::kDelay; }

 private:
  std::mt19937_64 generator_;
};

}  // namespace gradmill::coordinator
