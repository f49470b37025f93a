// Adds, removes and lists the cluster's nodes.
#pragma once

#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include <wire/coordinator_types.h>

#include "coordinator/service/durable_calls.h"
#include "coordinator/service/durable_registry.h"
#include "coordinator/service/node_sessions.h"
#include "coordinator/service/shared_scheduler.h"
#include "protocol/node_status.h"

namespace gradmill::coordinator {

/// Thread-safe. Changes are durable on return, or throw Error(kFailed) if the store cannot save
/// them. `call` is an idempotency key; see DurableCalls.
class Membership {
 public:
  /// `coordinator` is the cluster's id. The other arguments must outlive this object.
  Membership(SharedScheduler& scheduler,
             DurableCalls& calls,
             NodeSessions& sessions,
             std::string coordinator,
             const DurableRegistry& models)
      : scheduler_(scheduler),
        calls_(calls),
        sessions_(sessions),
        coordinator_(std::move(coordinator)),
        models_(models) {}

  /// Throws Error(kUnavailable), addressed to a joining node, unless it responds at `address`.
  void check_reachable(const Address& address, const std::string& incarnation);
  /// Handles a node's request to join.
  [[nodiscard]] JoinResult join(const Address& address, const std::string& incarnation);
  /// Adds a node. Throws Error(kInvalidInput) if no node responds at the address.
  wire::NodeStatus add_node(const Address& address, const std::string& call = {});
  /// Removes a node and waits up to `wait` for its attempts to end. Throws Error(kNotFound).
  wire::NodeStatus remove_node(const Address& address,
                               std::chrono::milliseconds wait,
                               const std::string& call = {});
  // Both lists are in order of arrival.
  [[nodiscard]] std::vector<wire::NodeStatus> nodes();
  [[nodiscard]] std::vector<NodeMember> members();
  [[nodiscard]] const std::string& cluster_id() const { return coordinator_; }

  // Autoscaling, whose state is not durable.
  [[nodiscard]] ClusterLoad load() const;
  [[nodiscard]] Provisioning provisioning() const;
  void set_provisioning(const Provisioning& provisioning);

 private:
  /// Throws Error(kUnavailable) if adding the node would exceed kNodesMax.
  void check_member_limit(const Address& address) const;
  /// Throws Error(kInvalidInput) unless a node responds. Call it without the lock.
  void check_responds(const Address& address);
  [[nodiscard]] bool is_removed(const Address& address) const;
  /// Throws Error(kUnavailable) unless a node responds. Call it without the lock.
  [[nodiscard]] std::string incarnation_at(const Address& address);
  [[nodiscard]] NodeId node_at(const Address& address) const;
  [[nodiscard]] wire::NodeStatus status_of(NodeId node) const;
  /// Sends a heartbeat on a new connection. Call it without the lock.
  [[nodiscard]] Heartbeat heartbeat_at(const Address& address);

  SharedScheduler& scheduler_;
  DurableCalls& calls_;
  NodeSessions& sessions_;
  const std::string coordinator_;
  const DurableRegistry& models_;
};

}  // namespace gradmill::coordinator
