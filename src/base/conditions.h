// Conditional critical regions: waiting for different predicates under one mutex.
#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <list>
#include <mutex>

namespace gradmill {

/// Wakes only the threads whose predicates have become true (Hoare, Towards a Theory of Parallel
/// Programming, 1972). A single condition variable would wake them all after every change. All
/// calls require the mutex.
class Conditions {
 public:
  using Clock = std::chrono::steady_clock;

  /// Returns whether `holds` becomes true before `deadline`. Other threads also evaluate `holds`,
  /// but its exceptions propagate only from this call.
  bool await(std::unique_lock<std::mutex>& lock,
             Clock::time_point deadline,
             const std::function<bool()>& holds);
  /// Evaluates the waiters' predicates. Call it after changing the guarded state.
  void check() noexcept;

 private:
  struct Waiter {
    explicit Waiter(const std::function<bool()>& condition) : holds(condition) {}
    const std::function<bool()>& holds;
    bool is_called = false;
    std::condition_variable called;
  };

  std::list<Waiter> waiters_;
};

}  // namespace gradmill
