// The errors of a client whose server hangs up on it.
#pragma once

#include <string>

#include "base/error.h"

namespace gradmill::rpc {

/// A kUnreachable since the server closed the connection, as a full one does in favour of another.
class ClosedByServer : public Error {
 public:
  explicit ClosedByServer(const std::string& message) : Error(ErrorCode::kUnreachable, message) {}
};

/// A kUnreachable since the server closed a new connection without a word, as one does that stops.
/// Nothing was done, and the next call may succeed.
class ClosedAtOnce final : public ClosedByServer {
 public:
  using ClosedByServer::ClosedByServer;
};

}  // namespace gradmill::rpc
