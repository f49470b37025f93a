// Which nodes work for which job.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "coordinator/core/job/job.h"
#include "coordinator/core/nodes/node_registry.h"
#include "coordinator/core/shares/node_shares.h"
#include "protocol/job_priority.h"

namespace gradmill::coordinator {

/// In global mode all nodes work for all jobs; in local mode each job has nodes of its own, and
/// only what goes wrong on those may go to all. A node in doubt is open to all jobs that it fits,
/// and nobody's own while they can do without it: a job that was given it would lose its good one.
class JobNodes {
 public:
  /// The nodes that a job is not to be given if another one can be.
  using BusyNodes = std::function<std::set<NodeId>(const Job&)>;

  explicit JobNodes(SchedulingMode mode) : mode_(mode) {}

  [[nodiscard]] SchedulingMode mode() const { return mode_; }
  /// No job has nodes of its own until renew().
  void set_mode(SchedulingMode mode);
  /// In local mode, shares the nodes out again if jobs or nodes are others, and now and then since
  /// costs change. A job whose rows were not measured yet costs by `seconds_per_work`, 0 while that
  /// is unknown. Whether some job has other nodes than before.
  bool renew(const std::map<JobNumber, Job*>& running,
             const NodeRegistry& nodes,
             double seconds_per_work,
             const BusyNodes& busy_for,
             TimePoint now);

  /// In local mode, the nodes of each job that has any to do with.
  [[nodiscard]] const NodeShares& shares() const { return shares_; }
  [[nodiscard]] bool serves(NodeId node, const Job& job) const;
  /// Whether the node is in the share of the job; never in global mode.
  [[nodiscard]] bool owns(const Job& job, NodeId node) const;
  /// In local mode, whether no job has the node as its own.
  [[nodiscard]] bool is_unowned(NodeId node) const;
  /// Whether the two have the same nodes.
  [[nodiscard]] bool are_rivals(const Job& job, const Job& other) const;
  /// The nodes that a task of the job's current round may go to; null if it may go to all.
  [[nodiscard]] const std::set<NodeId>* open_to(const Job& job, std::uint32_t shard) const;
  [[nodiscard]] bool is_open_to(const Job& job, std::uint32_t shard, NodeId node) const;
  /// Whether the task may go to all nodes in local mode, since those of its job would not do.
  [[nodiscard]] bool is_displaced(const Job& job, std::uint32_t shard) const;
  /// Whether a pending task of the job, whose round is under way, is.
  [[nodiscard]] bool has_displaced(const Job& job) const;

 private:
  SchedulingMode mode_;
  NodeShares shares_;
  std::set<NodeId> common_;  // in doubt
  NodeShares open_;          // both together
  // The jobs that these are for, each with the count of nodes that are too small for it.
  std::vector<std::pair<JobNumber, std::size_t>> shared_among_;
  std::vector<NodeSupply> shared_out_;
  TimePoint share_again_{};
};

}  // namespace gradmill::coordinator
