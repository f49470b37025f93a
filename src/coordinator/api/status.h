// Maps error codes to HTTP status codes.
#pragma once

#include "base/error.h"

namespace gradmill::coordinator::web {

[[nodiscard]] constexpr int status_of(ErrorCode code) {
  switch (code) {
    case ErrorCode::kNotAllowed:
      return 403;
    case ErrorCode::kNotFound:
      return 404;
    case ErrorCode::kFailed:
      return 500;
    case ErrorCode::kUnavailable:
    case ErrorCode::kUnreachable:
      return 503;
    default:
      return 400;
  }
}

}  // namespace gradmill::coordinator::web
