// Round-robin placement.
#pragma once

#include "coordinator/scheduler/policy/policy.h"

namespace gradmill::coordinator {

/// Cycles through the nodes in order of id, whether or not they are full. It
/// remembers the last id rather than a position, so a changing list of nodes cannot skew it.
class RoundRobinPolicy final : public Policy {
 public:
  static constexpr std::string_view kName = "round-robin";

  [[nodiscard]] std::string_view name() const override { return kName; }
  [[nodiscard]] std::optional<NodeId> pick(std::span<const NodeView> nodes,
                                           std::size_t waiting) override;
  [[nodiscard]] LoadRule load_rule() const override { return LoadRule::kDelay; }

 private:
  NodeId next_ = 0;  // One above the id that was picked last.
};

}  // namespace gradmill::coordinator
