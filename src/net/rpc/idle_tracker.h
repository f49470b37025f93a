// Idle-time tracking for connection eviction.
#pragma once

#include <atomic>
#include <chrono>
#include <optional>

namespace gradmill::rpc {

/// Records how long a server connection has been waiting for its peer, either between requests or
/// during a slow transfer. A server at capacity evicts the longest-idle connection. Thread-safe.
class IdleTracker {
 public:
  using Clock = std::chrono::steady_clock;

  /// Creates an idle-time tracker for a connection that is idle as of now.
  IdleTracker() { mark_idle(Clock::now()); }
  /// Marks the connection as idle from `since`. A future time grants a grace period, during which
  /// the connection is evicted only if its host has more than a fair share of connections.
  void mark_idle(Clock::time_point since) noexcept {
    Clock::rep before = since_;
    while (before != kEvicted && !since_.compare_exchange_weak(before, count(since))) {
    }
  }
  /// Marks the connection as busy. Returns false if it has already been evicted.
  [[nodiscard]] bool mark_busy() noexcept {
    mark_idle(Clock::time_point::max());
    return since_ != kEvicted;
  }

  /// Returns the start of the idle period, which may be in the future, or nullopt if the connection
  /// is busy or evicted.
  [[nodiscard]] std::optional<Clock::time_point> since() const noexcept {
    const Clock::rep since = since_;
    return since == kEvicted || since == count(Clock::time_point::max())
               ? std::nullopt
               : std::optional(Clock::time_point(Clock::duration(since)));
  }
  /// Atomically marks the connection as evicted if its idle period still starts at `since`. Returns
  /// whether it did so.
  [[nodiscard]] bool try_evict(Clock::time_point since) noexcept {
    Clock::rep expected = count(since);
    return since_.compare_exchange_strong(expected, kEvicted);
  }

 private:
  static constexpr Clock::rep kEvicted = Clock::duration::min().count();
  static Clock::rep count(Clock::time_point time) noexcept {
    return time.time_since_epoch().count();
  }
  std::atomic<Clock::rep> since_ = 0;
};

}  // namespace gradmill::rpc
