#include "coordinator/core/job/unfit_nodes.h"

#include <algorithm>
#include <array>
#include <chrono>

namespace gradmill::coordinator {
namespace {

using namespace std::chrono_literals;

constexpr std::uint32_t kErrorsOfUnfit = 3;
// Only another try tells whether a node has recovered.
constexpr std::array<std::chrono::seconds, 4> kPausesOfUnfit = {1s, 4s, 16s, 30s};

}  // namespace

bool UnfitNodes::keeps_failing(NodeId node) const {
  const auto trouble = trouble_.find(node);
  return contains(node) || (trouble != trouble_.end() && trouble->second.errors >= kErrorsOfUnfit);
}

void UnfitNodes::rule_out(NodeId node) {
  unfit_.insert(node);
  trouble_.erase(node);
}

void UnfitNodes::give_up(NodeId node, Duration still, TimePoint now) {
  if (unfit_.insert(node).second) {
    Trouble& trouble = trouble_[node];
    const std::size_t before = trouble.pauses++;
    const Duration least = kPausesOfUnfit.at(std::min(before, kPausesOfUnfit.size() - 1));
    // Each try is a sign of life: at even pauses a job that no node takes would never time out.
    trouble.until = now + std::max(least, still);
  }
}

void UnfitNodes::forget(NodeId node) {
  unfit_.erase(node);
  trouble_.erase(node);
}

std::vector<NodeId> UnfitNodes::end_pauses(const NodeRegistry& nodes, TimePoint now) {
  const bool has_no_other =
      !trouble_.empty() && !unfit_.empty() && std::ranges::includes(unfit_, nodes.alive());
  std::vector<NodeId> open;
  for (auto& [node, trouble] : trouble_) {
    if (trouble.until && *trouble.until <= now) {
      trouble.until.reset();
      unfit_.erase(node);
      open.push_back(node);
    } else if (trouble.until && has_no_other) {
      trouble.until = std::min<TimePoint>(*trouble.until, now + kPausesOfUnfit.front());
    }
  }
  return open;
}

}  // namespace gradmill::coordinator
