// What the coordinator knows nodes by.
#pragma once

#include <chrono>
#include <string>
#include <string_view>

#include "base/address.h"

namespace gradmill {

/// States of a node, as users see them in lower case.
enum class NodeState { kAlive, kSuspect, kFailed, kLeft };

/// Who told the coordinator of a node: its node list, the node itself, or a client.
enum class NodeSource { kListed, kJoined, kAdded };

[[nodiscard]] std::string_view name_of(NodeState state);
[[nodiscard]] std::string_view name_of(NodeSource source);

/// What tells a member from others, which may be the same process by another name.
struct NodeMember {
  Address address;
  std::string incarnation;  ///< Of its process; empty: never heard of.
  NodeState state = NodeState::kFailed;
};

/// What a node that announced itself is told.
struct JoinAnswer {
  bool accepted = false;
  std::string message;      ///< Why not, for people.
  std::string coordinator;  ///< Whose heartbeats will come.
  std::chrono::milliseconds heartbeat_interval{1000};
};

}  // namespace gradmill
