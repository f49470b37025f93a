#include "coordinator/scheduler/retry_budget.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <fmt/format.h>

namespace gradmill::coordinator::sched {
namespace {

constexpr std::size_t kFailuresMax = 4;
constexpr std::size_t kCrashesMax = 4;
constexpr std::size_t kIncidentsMax = 16;

}  // namespace

std::vector<NodeId> RetryBudget::preferred(std::vector<NodeId> nodes) const {
  std::erase(nodes, diverged_on);
  if (!nodes.empty()) {
    const auto incidents = [&](NodeId node) {
      return std::ranges::count(failures, node) + std::ranges::count(crashes, node);
    };
    const auto fewest = incidents(std::ranges::min(nodes, {}, incidents));
    std::erase_if(nodes, [&](NodeId node) { return incidents(node) > fewest; });
  }
  return nodes;
}

bool RetryBudget::covers(const std::vector<NodeId>& nodes) const {
  return !nodes.empty() && std::ranges::all_of(nodes, [&](NodeId node) {
    return node == diverged_on || std::ranges::contains(failures, node);
  });
}

bool RetryBudget::confirms(RowError fault, const std::vector<NodeId>& eligible) const {
  // Many nodes can be equally small, whereas each further timeout costs minutes.
  const std::set<NodeId> tried(failures.begin(), failures.end());
  return covers(eligible) || failures.size() >= kIncidentsMax ||
         (fault != RowError::kOutOfMemory && tried.size() >= kFailuresMax);
}

std::optional<EndReason> RetryBudget::verdict(const std::vector<NodeId>& eligible,
                                              const std::string& task,
                                              const std::string& latest) const {
  const std::set<NodeId> crashed(crashes.begin(), crashes.end());
  if (crashes.size() >= kCrashesMax && crashed.size() >= 2) {
    return EndReason{"poison_shard",
                     fmt::format("{} crashed {} processes on {} nodes, most recently on {}",
                                 task,
                                 crashes.size(),
                                 crashed.size(),
                                 latest)};
  }
  const std::size_t incidents = failures.size() + crashes.size();
  if ((failures.size() >= kFailuresMax && covers(eligible)) || incidents >= kIncidentsMax) {
    return EndReason{
        "shard_failed",
        fmt::format("{} failed {} times, most recently on {}", task, incidents, latest)};
  }
  return std::nullopt;
}

}  // namespace gradmill::coordinator::sched
