// Client-side errors for connections that the server closed.
#pragma once

#include <string>

#include "base/error.h"

namespace gradmill::rpc {

/// An Error(kUnreachable) thrown when the server closes the connection, for example to evict it.
class ClosedByServer : public Error {
 public:
  explicit ClosedByServer(const std::string& message) : Error(ErrorCode::kUnreachable, message) {}
};

/// Thrown when the server closes a new connection without sending any data, as happens during
/// shutdown. The request was not executed, so it is safe to retry.
class ClosedImmediately final : public ClosedByServer {
 public:
  using ClosedByServer::ClosedByServer;
};

}  // namespace gradmill::rpc
