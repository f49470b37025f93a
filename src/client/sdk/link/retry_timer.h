// The clock used for retry backoff.
#pragma once

#include <chrono>
#include <memory>

namespace gradmill::client {

/// A monotonic clock with an interruptible sleep. Not thread-safe, except for interrupt().
class RetryTimer {
 public:
  virtual ~RetryTimer() = default;
  [[nodiscard]] virtual std::chrono::steady_clock::time_point now() = 0;
  /// Sleeps for `duration` and returns true, or returns false as soon as it is interrupted.
  [[nodiscard]] virtual bool pause(std::chrono::milliseconds duration) = 0;
  /// Interrupts the timer's current sleep and makes all later sleeps return immediately.
  /// Thread-safe.
  virtual void interrupt() = 0;
};

/// Creates a RetryTimer backed by std::chrono::steady_clock.
[[nodiscard]] std::unique_ptr<RetryTimer> make_retry_timer();

}  // namespace gradmill::client
