// Finds this machine's address as a peer sees it.
#pragma once

#include <string>

#include "base/address.h"

namespace gradmill::rpc {

/// Returns the local IP address that the routing table selects for `peer`, without contacting it.
/// Throws Error(kUnreachable) if the name is unknown or there is no route. Thread-safe.
[[nodiscard]] std::string source_address(const Address& peer, bool allows_ipv6);

}  // namespace gradmill::rpc
