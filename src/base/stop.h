// Cooperative cancellation.
#pragma once

#include <stop_token>

#include "base/error.h"

namespace gradmill {

/// Throws Error(kCancelled) if a stop has been requested.
inline void throw_if_stopped(const std::stop_token& stop) {
  if (stop.stop_requested()) {
    throw Error(ErrorCode::kCancelled, "interrupted");
  }
}

}  // namespace gradmill
