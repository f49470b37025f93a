// Threads that wait for different things under one lock.
#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <list>
#include <mutex>

namespace gradmill {

/// Whoever changes what the lock guards looks at the condition of each who waits, and wakes only
/// those whose has come true (Hoare, Towards a Theory of Parallel Programming, 1972). With one
/// condition variable all would wake and take the lock at each change. All calls need that lock.
class Conditions {
 public:
  using Clock = std::chrono::steady_clock;

  /// Whether `holds` is true before `deadline`. Other threads call it, too; what it throws comes
  /// out here.
  bool await(std::unique_lock<std::mutex>& lock,
             Clock::time_point deadline,
             const std::function<bool()>& holds);
  /// Something has changed.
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
