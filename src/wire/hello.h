// The handshake that starts each connection.
#pragma once

#include <string>

#include <wire/common_types.h>

namespace gradmill::wire {

/// Creates a handshake. It contains line breaks, so that a line-based server such as an HTTP server
/// rejects it at once instead of waiting for more input.
[[nodiscard]] HelloRequest hello_request(Role::type role);

/// Describes a peer with the wrong role, as in "is a coordinator, not a compute node". Returns an
/// empty string if the peer has the role `wanted`.
[[nodiscard]] std::string other_kind(const HelloResponse& response, Role::type wanted);

/// Enforces the handshake on one server connection. Not thread-safe.
class HelloGate {
 public:
  /// Checks the caller's version and responds as a `role`. Throws InvalidRequest.
  void open(HelloResponse& response, const HelloRequest& request, Role::type role);
  /// Throws InvalidRequest unless hello came first.
  void check() const;

 private:
  bool opened_ = false;
};

}  // namespace gradmill::wire
