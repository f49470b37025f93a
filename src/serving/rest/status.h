// Maps errors to HTTP responses.
#pragma once

#include "base/error.h"
#include "net/http/message.h"

namespace gradmill::rest {

/// Returns the HTTP status for an error code.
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

/// Converts the current exception to an HTTP error. Rethrows socket errors.
[[nodiscard]] http::HttpError current_http_error();

/// Formats an error as problem details (RFC 9457), or as the Open Inference Protocol specifies.
/// Every error response of both servers is made here, so this also logs the cause of a status 500.
[[nodiscard]] http::Response problem_response(const http::Request& request,
                                              const http::HttpError& error);

}  // namespace gradmill::rest
