// Load balancing and connection pooling for online predictions.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "coordinator/ports/node_link.h"
#include "coordinator/scheduler/views.h"
#include "protocol/node_filter.h"

namespace gradmill::coordinator {

/// How a prediction call ended.
enum class CallResult {
  kSucceeded,
  kNodeFault,
  kModelRejected,  ///< The node is healthy, but cannot load this model.
  kAborted,        ///< By the coordinator, through no fault of the node.
};

/// The cluster's nodes, their connections and their loaded models. Node health is a copy of the
/// scheduler's. Not thread-safe.
class NodePool {
 public:
  /// The exclusive use of a connection for one call.
  struct Lease {
    NodeId node = 0;
    std::shared_ptr<NodeLink> link{};
    Digest model{};
    bool is_probe = false;  ///< Whether the node's circuit breaker was not closed.
  };

  NodePool(NodeLinkFactory make_link, std::uint32_t calls_per_node)
      : make_link_(std::move(make_link)), calls_per_node_(calls_per_node) {}

  /// Applies a change of a node. Interrupts the calls to a process that is gone.
  void update(const Node& node);
  /// Interrupts all calls.
  void disconnect_all();

  /// Throws Error(kNotFound) if an entry of the filter matches no node.
  void check_filter(const NodeFilter& filter) const;

  /// Picks the least loaded node, preferring nodes that have the model. Nodes in `avoided` or with
  /// an open circuit breaker are the last resort. Returns nullopt if the request should wait for a
  /// call to end. Throws Error(kFailed) if all nodes have rejected the model, and otherwise
  /// Error(kUnavailable) if no node is left to wait for. With `needs_runtime`, a node that cannot
  /// run pretrained models counts as having rejected the model.
  [[nodiscard]] std::optional<NodeId> choose(const Digest& model,
                                             const NodeFilter& filter,
                                             std::span<const NodeId> avoided,
                                             TimePoint now,
                                             bool needs_runtime = false) const;
  /// Returns whether a live node outside `tried` could run this pretrained model.
  [[nodiscard]] bool has_untried(const Digest& model,
                                 const NodeFilter& filter,
                                 std::span<const NodeId> tried) const;
  [[nodiscard]] bool is_idle(NodeId node) const { return nodes_.at(node).calls.empty(); }

  /// Reserves a connection to the node that choose() has just returned, for about `rows` rows.
  [[nodiscard]] Lease acquire(NodeId node, const Digest& model, std::uint64_t rows);
  /// Returns whether the lease is still valid, which it is not after an interruption.
  [[nodiscard]] bool is_active(const Lease& lease) const;
  /// Ends a lease. `message` is the node's reason for kModelRejected.
  void release(const Lease& lease, CallResult result, const std::string& message, TimePoint now);

  /// Returns when each node last served a prediction, by HOST:PORT.
  [[nodiscard]] std::map<std::string, TimePoint> last_served() const;

 private:
  struct ActiveCall {
    Digest model{};
    std::uint64_t rows = 0;
  };

  struct PooledNode {
    void disconnect();
    [[nodiscard]] bool can_serve(const Digest& model,
                                 const NodeFilter& filter,
                                 bool needs_runtime) const;
    [[nodiscard]] std::uint64_t rows_in_flight() const;

    Address address;
    NodeHello hello;
    NodeState state = NodeState::kFailed;
    std::optional<TimePoint> open_until;  ///< Unset while the circuit breaker is closed.
    std::map<std::shared_ptr<NodeLink>, ActiveCall> calls;
    std::vector<std::shared_ptr<NodeLink>> idle_links;
    std::set<Digest> models;                 ///< A hint: the node may have evicted them.
    std::map<Digest, std::string> rejected;  ///< The models that it cannot load, and why.
    std::optional<TimePoint> served_at;
  };

  [[nodiscard]] bool is_full(const PooledNode& pooled, const Digest& model) const;
  [[nodiscard]] Error no_node_error(const Digest& model,
                                    const NodeFilter& filter,
                                    bool needs_runtime) const;

  NodeLinkFactory make_link_;
  std::uint32_t calls_per_node_;
  std::map<NodeId, PooledNode> nodes_;
};

}  // namespace gradmill::coordinator
