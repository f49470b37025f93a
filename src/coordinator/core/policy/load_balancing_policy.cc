#include "coordinator/core/policy/load_balancing_policy.h"

#include <algorithm>
#include <limits>
#include <vector>

#include "coordinator/core/policy/uniform_index.h"

namespace gradmill::coordinator {
namespace {

// Small tasks are mostly overhead: they say nothing of one with so many times their rows.
constexpr double kTimesOfUnlikeTask = 4;

/// Expected time until `node` would be done, in units of one task a row: with one task if it can
/// begin it, else with all that wait.
[[gnu::always_inline]] inline double expected_finish(const NodeView& node,
                                                     double speed,
                                                     std::size_t waiting) {
  const double queued =
      node.in_flight < node.slots
          ? 0.0
          : static_cast<double>(node.in_flight - node.slots + waiting) / node.slots;
  // A refusal costs a call, not a task: it only tips the scale.
  return speed * (1.0 + queued) * (1.0 + std::clamp(node.refusal_share, 0.0, 1.0));
}

/// What a node counts for that was not measured yet.
double fastest_of(std::span<const NodeView> nodes) {
  double fastest = 0;
  for (const NodeView& node : nodes) {
    if (node.seconds_per_row > 0 && (fastest == 0 || node.seconds_per_row < fastest)) {
      fastest = node.seconds_per_row;
    }
  }
  return fastest > 0 ? fastest : 1;
}

/// Of the nodes that it is shown, those that would be done first.
class Earliest {
 public:
  Earliest(std::span<const NodeView> nodes, std::size_t waiting)
      : nodes_(nodes), waiting_(waiting) {}

  [[gnu::always_inline]] void consider(const NodeView& node) {
    if (node.seconds_per_row == 0 && fastest_ == 0) {
      fastest_ = fastest_of(nodes_);
    }
    const double finish =
        expected_finish(node, node.seconds_per_row > 0 ? node.seconds_per_row : fastest_, waiting_);
    if (finish < finish_) {
      ties_.clear();
      finish_ = finish;
    }
    if (finish == finish_) {
      ties_.push_back(&node);
    }
  }
  [[nodiscard]] double finish() const { return finish_; }
  [[nodiscard]] const std::vector<const NodeView*>& ties() const { return ties_; }

 private:
  std::span<const NodeView> nodes_;
  std::size_t waiting_;
  double fastest_ = 0;  // until it is needed
  double finish_ = std::numeric_limits<double>::infinity();
  std::vector<const NodeView*> ties_;
};

}  // namespace

std::optional<NodeId> LoadBalancingPolicy::pick(const Candidates& candidates, std::size_t waiting) {
  if (candidates.free.empty()) {
    return std::nullopt;
  }
  Earliest earliest(candidates.all, waiting);
  for (const NodeView& node : candidates.free) {
    if (node.in_flight < node.slots) {
      earliest.consider(node);
    }
  }
  // While many tasks wait, no busy node can be done before a free one.
  if (candidates.least_per_slot * static_cast<double>(waiting) <= earliest.finish()) {
    for (const NodeView& node : candidates.all) {
      if (node.in_flight >= node.slots) {
        earliest.consider(node);
      }
    }
  }
  const NodeView& best = *earliest.ties()[uniform_index(generator_, earliest.ties().size())];
  if (best.in_flight < best.slots) {
    return best.id;
  }
  const double unlike = std::min(candidates.rows_of_task, best.rows_per_task) / kTimesOfUnlikeTask;
  Earliest untried(candidates.all, waiting);
  for (const NodeView& node : candidates.free) {
    if (node.in_flight < node.slots && node.rows_per_task < unlike) {
      untried.consider(node);
    }
  }
  return untried.ties().empty() ? std::nullopt : std::optional(untried.ties().front()->id);
}

}  // namespace gradmill::coordinator
