#include "coordinator/core/policy/policy.h"

#include <algorithm>
#include <array>

#include "base/error.h"
#include "coordinator/core/policy/load_balancing_policy.h"
#include "coordinator/core/policy/random_policy.h"
#include "coordinator/core/policy/round_robin_policy.h"

namespace gradmill::coordinator {

Candidates::Candidates(const std::vector<NodeView>& nodes) : all(nodes) {
  const auto is_free = [](const NodeView& node) { return node.in_flight < node.slots; };
  const auto last = std::find_if(nodes.rbegin(), nodes.rend(), is_free).base();
  free = {std::find_if(nodes.begin(), last, is_free), last};
}

std::span<const std::string_view> policy_names() {
  static constexpr std::array<std::string_view, 6> kNames = {
      "1", RandomPolicy::kName, "2", LoadBalancingPolicy::kName, "3", RoundRobinPolicy::kName};
  return kNames;
}

std::unique_ptr<Policy> make_policy(std::string_view name, std::uint64_t seed) {
  if (name == "1" || name == RandomPolicy::kName) {
    return std::make_unique<RandomPolicy>(seed);
  }
  if (name == "2" || name == LoadBalancingPolicy::kName) {
    return std::make_unique<LoadBalancingPolicy>(seed);
  }
  if (name == "3" || name == RoundRobinPolicy::kName) {
    return std::make_unique<RoundRobinPolicy>();
  }
  throw invalid_input("unknown policy '" + std::string(name) + "'");
}

}  // namespace gradmill::coordinator
