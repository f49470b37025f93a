// Switches to serial execution while parallel loops lose time to CPU contention.
#pragma once

#include <algorithm>
#include <chrono>

namespace gradmill::ml {

/// Bounds the slowdown of parallel loops on a busy machine.
///
/// If a worker thread is preempted in the middle of an iteration, its loop stalls for milliseconds.
/// This class adds up the time that parallelism saves and loses. When the losses exceed kCredit, it
/// asks for serial execution for kBackoffFactor times the lost time. Not thread-safe.
class ContentionBackoff {
 public:
  using Clock = std::chrono::steady_clock;

  /// Returns false during a back-off period, in which loops should run serially.
  [[nodiscard]] bool allows_parallelism(Clock::time_point now) const {
    return now >= serial_until_;
  }

  /// Records a parallel loop that ended at `now` and took `saved` less time than a serial loop
  /// would have. `saved` is negative if the parallel loop was slower.
  void add(std::chrono::nanoseconds saved, Clock::time_point now) {
    balance_ = std::min(balance_ + saved, kCredit);
    if (balance_.count() < 0) {
      serial_until_ = now + kBackoffFactor * (kCredit - balance_);
      balance_ = kCredit;
    }
  }

  static constexpr int kBackoffFactor = 20;
  /// How much time parallel loops may lose, relative to serial execution, before parallelism is
  /// suspended. The allowance covers a rare thread preemption or a slow wake-up.
  static constexpr std::chrono::nanoseconds kCredit = std::chrono::milliseconds(5);

 private:
  std::chrono::nanoseconds balance_ = kCredit;
  Clock::time_point serial_until_{};
};

}  // namespace gradmill::ml
