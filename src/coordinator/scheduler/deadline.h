// Deadline arithmetic in which the maximum value means "never".
#pragma once

#include "base/time.h"

namespace gradmill::coordinator::sched {

inline constexpr TimePoint kNever = TimePoint::max();

/// Returns `start + timeout`, or kNever if that overflows. `timeout` is not negative.
[[nodiscard]] constexpr TimePoint deadline_after(TimePoint start, Duration timeout) {
  return start >= kNever - timeout ? kNever : start + timeout;
}

}  // namespace gradmill::coordinator::sched
