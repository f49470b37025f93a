// The client-side error for a call that timed out.
#pragma once

#include <string>

#include "base/error.h"

namespace gradmill::rpc {

/// An Error(kUnreachable) thrown when the connection stays open but no response arrives before the
/// deadline. The server may be overloaded, suspended or behind a network partition.
class DeadlineExceeded final : public Error {
 public:
  explicit DeadlineExceeded(const std::string& message) : Error(ErrorCode::kUnreachable, message) {}
};

}  // namespace gradmill::rpc
