// How a coordinator that is not the leader redirects its callers.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/address.h"

namespace gradmill {

// A standby responds to `hello` with Unavailable. Clients parse the message, so these two strings
// are part of the wire protocol.
inline constexpr std::string_view kNotLeader = "this coordinator is not the leader";
inline constexpr std::string_view kLeaderIs = "; the leader is ";

/// Builds a standby's error message. `leader` is HOST:PORT, optionally followed by a space and
/// further text, or is empty if the leader is unknown.
[[nodiscard]] inline std::string not_leader_message(const std::string& leader) {
  return std::string(kNotLeader) +
         (leader.empty() ? "; an election is in progress, or its database is unreachable"
                         : std::string(kLeaderIs) + leader);
}

/// Returns the leader's address if `message` came from not_leader_message() and names a leader.
[[nodiscard]] inline std::optional<Address> leader_named_in(std::string_view message) {
  const std::string prefix = std::string(kNotLeader).append(kLeaderIs);
  if (!message.starts_with(prefix)) {
    return std::nullopt;
  }
  message.remove_prefix(prefix.size());
  return parse_address(message.substr(0, message.find(' ')));
}

}  // namespace gradmill
