// Monotonic time. Pure code takes the current time as an argument; other code takes a TimeSource.
#pragma once

#include <chrono>
#include <functional>

namespace gradmill {

using TimePoint = std::chrono::steady_clock::time_point;
using Duration = std::chrono::steady_clock::duration;

/// Returns the current time. Tests inject one that they advance by hand.
using TimeSource = std::function<TimePoint()>;

[[nodiscard]] constexpr double to_seconds(Duration duration) {
  return std::chrono::duration<double>(duration).count();
}

}  // namespace gradmill
