#include "coordinator/scheduler/policy/policy.h"

#include <array>

#include <fmt/format.h>

#include "base/error.h"
#include "coordinator/scheduler/policy/load_balancing_policy.h"
#include "coordinator/scheduler/policy/random_policy.h"
#include "coordinator/scheduler/policy/round_robin_policy.h"

namespace gradmill::coordinator {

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
  throw invalid_input(fmt::format("unknown policy '{}'", name));
}

}  // namespace gradmill::coordinator
