// Which nodes each job has for itself: the local mode of scheduling.
#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <set>
#include <span>

#include "coordinator/core/offer.h"
#include "coordinator/core/policy/policy.h"

namespace gradmill::coordinator {

/// A job that needs nodes.
struct NodeDemand {
  JobNumber job = 0;
  double cost = 0;           ///< Slot time that it needs, above 0; only ratios count.
  std::uint32_t weight = 1;  ///< At least 1.
  std::set<NodeId> unfit{};  ///< Nodes that are too small for it, or keep failing at it.
  std::set<NodeId> busy{};   ///< Nodes that it would wait for: it gets others, if that can be.
  double width = std::numeric_limits<double>::infinity();  ///< Slots that it can use at a time.
};

/// A node that can be given to a job.
struct NodeSupply {
  NodeId node = 0;
  std::uint32_t slots = 1;  ///< At least 1.

  friend bool operator==(const NodeSupply&, const NodeSupply&) = default;
};

/// The nodes that each job may use.
using NodeShares = std::map<JobNumber, std::set<NodeId>>;

/// Shares the nodes out, so that a job's slots are in proportion to its cost times its weight, its
/// demand. Each job has a node, and a job that shares one has no other. They share only where no
/// node that fits is to spare; a job gets an unfit one only if all are.
///
/// Within these rules it lowers the sum over the jobs of demand squared over slots, where no slot
/// counts beyond a job's width. With equal nodes that is the method of equal proportions (E. V.
/// Huntington: "The Apportionment of Representatives in Congress", Trans. AMS 30, 1928). It starts
/// from the shares that held before and changes two jobs' or two nodes' at a time, as long as that
/// gains clearly more than it loses. The same input gives the same shares.
///
/// Jobs and nodes are each named once. Without nodes, no job has any.
[[nodiscard]] NodeShares share_out(std::span<const NodeDemand> jobs,
                                   std::span<const NodeSupply> nodes,
                                   const NodeShares& before);

}  // namespace gradmill::coordinator
