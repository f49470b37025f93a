// Node states and cluster membership.
#pragma once

#include <chrono>
#include <string>
#include <string_view>

#include "base/address.h"
#include "base/error.h"

namespace gradmill {

/// Users see these names in lower case.
enum class NodeState { kAlive, kSuspect, kFailed, kLeft };

/// How a node became a member: through the node list, by joining, or by a user's request.
enum class NodeSource { kListed, kJoined, kAdded };

[[nodiscard]] std::string_view name_of(NodeState state);
[[nodiscard]] std::string_view name_of(NodeSource source);

/// Identifies a member. Two addresses with the same incarnation are the same process.
struct NodeMember {
  Address address;
  std::string incarnation;  ///< A random id of the process; empty until it responds.
  NodeState state = NodeState::kFailed;
};

/// The response to a node's join request.
struct JoinResult {
  bool accepted = false;
  std::string message;      ///< The reason for a refusal.
  std::string coordinator;  ///< The cluster id that heartbeats will carry.
  std::chrono::milliseconds heartbeat_interval{1000};
};

/// Returns the Error(kNotFound) for a --node that matches no member.
[[nodiscard]] Error unknown_node_error(const std::string& name);
/// Returns the Error(kInvalidInput) for a job whose nodes all lack the extra `finetune`.
/// `is_filtered` tells whether the job selects its nodes.
[[nodiscard]] Error no_finetune_node_error(bool is_filtered);

}  // namespace gradmill
