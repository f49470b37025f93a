// The exit codes of all programs.
#pragma once

#include "base/error.h"

namespace gradmill::program {

/// Process exit codes. The values are a stable interface that scripts depend on.
enum ExitCode : int {
  kSucceeded = 0,
  kJobFailed = 1,
  kUsage = 2,  ///< Invalid usage or input, including a port that is already in use.
  kCancelled = 3,
  kUnreachable = 4,  ///< The coordinator does not respond.
  kNotAllowed = 5,
  kNotFound = 6,
  kDetached = 130,  ///< Ctrl-C detached the client; the job keeps running.
};

/// Returns the exit code of a program that fails with the given error code.
[[nodiscard]] constexpr ExitCode exit_code_of(ErrorCode code) {
  switch (code) {
    case ErrorCode::kInvalidInput:
      return kUsage;
    case ErrorCode::kFailed:
      return kJobFailed;
    case ErrorCode::kCancelled:
      return kCancelled;
    case ErrorCode::kUnreachable:
    case ErrorCode::kUnavailable:
      return kUnreachable;
    case ErrorCode::kNotAllowed:
      return kNotAllowed;
    case ErrorCode::kNotFound:
      return kNotFound;
  }
  return kJobFailed;
}

}  // namespace gradmill::program
