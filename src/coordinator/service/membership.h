// What clients and nodes ask about who is a member.
#pragma once

#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include <wire/coordinator_types.h>

#include "coordinator/service/durable_calls.h"
#include "coordinator/service/node_sessions.h"
#include "coordinator/service/shared_scheduler.h"
#include "protocol/node_status.h"

namespace gradmill::coordinator {

/// Thread-safe. Changes are durable on return, and a `call` is as in DurableCalls; they throw
/// Error(kFailed) if the store cannot take them.
class Membership {
 public:
  /// `coordinator` is the id that nodes are told. The others must outlive it.
  Membership(SharedScheduler& scheduler,
             DurableCalls& calls,
             NodeSessions& sessions,
             std::string coordinator)
      : scheduler_(scheduler),
        calls_(calls),
        sessions_(sessions),
        coordinator_(std::move(coordinator)) {}

  /// A node announces itself.
  [[nodiscard]] JoinAnswer join(const Address& address, const std::string& incarnation);
  /// A client adds a node. Throws Error(kInvalidInput) if no node answers there, within seconds.
  wire::NodeStatus add_node(const Address& address, const std::string& call = {});
  /// A client takes a node out: returns once it has no tasks, or after `wait`. Throws
  /// Error(kNotFound).
  wire::NodeStatus remove_node(const Address& address,
                               std::chrono::milliseconds wait,
                               const std::string& call = {});
  // Both lists are in order of arrival.
  [[nodiscard]] std::vector<wire::NodeStatus> nodes();
  [[nodiscard]] std::vector<NodeMember> members();

 private:
  /// Throws Error(kUnavailable) if there are too many members for one more.
  void check_room_for(const Address& address) const;
  /// Throws Error(kInvalidInput) unless a compute node answers there. Not under the lock.
  void check_answers(const Address& address);
  [[nodiscard]] bool is_taken_out(const Address& address) const;
  /// Of the node that answers at the address. Throws Error(kUnavailable) if none does. Not under
  /// the lock.
  [[nodiscard]] std::string incarnation_at(const Address& address);
  [[nodiscard]] NodeId node_at(const Address& address) const;
  [[nodiscard]] wire::NodeStatus status_of(NodeId node) const;
  /// Asks whoever is there by a connection of its own. Not under the lock.
  [[nodiscard]] Heartbeat heartbeat_at(const Address& address);

  SharedScheduler& scheduler_;
  DurableCalls& calls_;
  NodeSessions& sessions_;
  const std::string coordinator_;
};

}  // namespace gradmill::coordinator
