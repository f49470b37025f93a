// What a job has learned of the nodes that cannot do its tasks.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "coordinator/core/nodes/node_registry.h"

namespace gradmill::coordinator {

/// The nodes whose present process was too small for a task of one job, or kept failing at them,
/// and has done none since. The former stay unfit; the latter are tried again after pauses that
/// grow. A single-threaded value without a clock.
class UnfitNodes {
 public:
  [[nodiscard]] const std::set<NodeId>& all() const { return unfit_; }
  [[nodiscard]] bool contains(NodeId node) const { return unfit_.contains(node); }
  /// Whether the node is unfit, or has said so often that it cannot do a task that it should be.
  [[nodiscard]] bool keeps_failing(NodeId node) const;

  /// The node says that it cannot do a task at present.
  void note_error(NodeId node) { ++trouble_[node].errors; }
  /// It is unfit until it is forgotten.
  void rule_out(NodeId node);
  /// It is unfit for a pause, unless it is already: one at least as long as the job has had no
  /// result, which is `still`.
  void give_up(NodeId node, Duration still, TimePoint now);
  /// It has done a task, or its process has ended.
  void forget(NodeId node);
  /// Ends the pauses that are over, and returns their nodes. While all nodes alive are unfit,
  /// no pause is longer than a first one.
  [[nodiscard]] std::vector<NodeId> end_pauses(const NodeRegistry& nodes, TimePoint now);

 private:
  struct Trouble {
    std::uint32_t errors = 0;
    std::uint32_t pauses = 0;          // so far
    std::optional<TimePoint> until{};  // of the present one
  };

  std::set<NodeId> unfit_;
  std::map<NodeId, Trouble> trouble_;
};

}  // namespace gradmill::coordinator
