// A rate over a sliding window.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>

#include "base/time.h"

namespace gradmill::coordinator {

/// Counts the events of the last 10 s in one-second buckets. Not thread-safe.
class RateWindow {
 public:
  static constexpr std::chrono::seconds kLength{10};

  /// Adds `count` events. `now` may be slightly earlier than in the previous call.
  void add(TimePoint now, std::uint64_t count);
  /// Returns the rate over the last 10 s, prorating the oldest bucket. The window starts no earlier
  /// than `started`, but is at least one second long.
  [[nodiscard]] double per_second(TimePoint now, TimePoint started) const;

 private:
  // Includes the current, incomplete second.
  static constexpr std::size_t kSeconds = kLength.count() + 1;

  std::array<std::uint64_t, kSeconds> counts_{};  // Second s is at index s % kSeconds.
  std::int64_t newest_ = 0;                       // The last second with a count.
};

}  // namespace gradmill::coordinator
