// Fault injection for RPC servers.
#pragma once

#include <functional>
#include <string_view>

namespace gradmill::rpc {

/// Optional hooks that delay or drop RPCs for fault injection. Each hook receives the method name,
/// must be thread-safe and must not throw.
struct CallFaults {
  /// A fault injection hook that runs before an RPC's handler and may block. Returning false closes
  /// the connection without executing the request.
  std::function<bool(std::string_view method)> admit;
  /// A fault injection hook that runs after an RPC's handler. Returning false closes the connection
  /// without sending the response.
  std::function<bool(std::string_view method)> respond;
};

}  // namespace gradmill::rpc
