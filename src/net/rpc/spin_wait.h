// Adaptive busy-waiting before a blocking wait.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <thread>
#include <utility>

#include "base/time.h"

namespace gradmill::rpc {

/// Polls a condition briefly, to avoid the wake-up latency of blocking when it soon becomes true.
///
/// At most one thread spins at a time, and it yields the CPU between polls. Most attempts are
/// skipped after repeated misses or when another process competes for the CPU. Thread-safe.
class SpinWait {
 public:
  explicit SpinWait(std::chrono::nanoseconds limit, TimeSource now = std::chrono::steady_clock::now)
      : limit_(limit), now_(std::move(now)) {}

  /// Busy-waits briefly for `predicate` and returns whether it became true. A false result is
  /// inconclusive, because spinning may have been skipped. Propagates the exceptions of
  /// `predicate`.
  template <class F>
  [[nodiscard]] bool spin_until(const F& predicate) {
    if (!should_spin() || spinning_.test_and_set(std::memory_order_acquire)) {
      return false;
    }
    const ClearOnExit clear_on_exit{spinning_};
    const auto end = now_() + limit_;
    bool found = predicate();
    bool was_descheduled = false;
    while (!found && now_() < end) {
      std::this_thread::yield();
      found = predicate();
      was_descheduled = found && now_() > end + kDescheduledThreshold;
    }
    const std::uint64_t misses = found ? 0 : misses_.load(std::memory_order_relaxed) + 1;
    misses_.store(was_descheduled ? kMissesMax : misses, std::memory_order_relaxed);
    return found;
  }

 private:
  struct ClearOnExit {
    std::atomic_flag& flag;
    ~ClearOnExit() { flag.clear(std::memory_order_release); }
  };

  // After kMissesMax consecutive misses, only one in kRetryInterval attempts spins.
  static constexpr std::uint64_t kMissesMax = 16;
  static constexpr std::uint64_t kRetryInterval = 64;
  // Overrunning the limit by this much means that yield() lost a time slice to another process. A
  // blocked thread would have been woken sooner.
  static constexpr std::chrono::milliseconds kDescheduledThreshold{1};

  bool should_spin() noexcept {
    return misses_.load(std::memory_order_relaxed) < kMissesMax ||
           skipped_.fetch_add(1, std::memory_order_relaxed) % kRetryInterval == kRetryInterval - 1;
  }

  const std::chrono::nanoseconds limit_;
  const TimeSource now_;
  std::atomic_flag spinning_;
  std::atomic<std::uint64_t> misses_ = 0;  // Consecutive misses; written by the spinning thread.
  std::atomic<std::uint64_t> skipped_ = 0;
};

}  // namespace gradmill::rpc
