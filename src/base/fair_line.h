// Turns that no single caller can keep from the others.
#pragma once

#include <chrono>
#include <condition_variable>
#include <list>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

namespace gradmill {

/// One at a time, caller by caller: however many requests of somebody wait, another caller waits
/// for one of them. Thread-safe.
class FairLine {
 public:
  using Clock = std::chrono::steady_clock;

  /// Null if the turn does not come before `deadline`. It ends with its last owner, whom this must
  /// outlive.
  [[nodiscard]] std::shared_ptr<void> await_turn(
      const std::string& caller, Clock::time_point deadline = Clock::time_point::max()) {
    std::unique_lock lock(mutex_);
    const auto place = line_.emplace(line_.end(), caller);
    const bool has_come = place->called.wait_until(
        lock, deadline, [&] { return !is_taken_ && place == line_.begin(); });
    line_.erase(place);
    if (!has_come) {
      return nullptr;
    }
    is_taken_ = true;
    lock.unlock();
    return {this, [caller](FairLine* line) { line->end_turn(caller); }};
  }

 private:
  struct Waiter {
    explicit Waiter(std::string name) : caller(std::move(name)) {}
    std::string caller;
    std::condition_variable called;  // His own, so that a turn does not wake a crowd.
  };

  void end_turn(const std::string& caller) {
    const std::lock_guard lock(mutex_);
    // The sort is stable, and leaves each waiter his iterator.
    line_.sort(
        [&](const Waiter& a, const Waiter& b) { return a.caller != caller && b.caller == caller; });
    is_taken_ = false;
    if (!line_.empty()) {
      line_.front().called.notify_one();
    }
  }

  std::mutex mutex_;        // guards all below
  std::list<Waiter> line_;  // the next one first
  bool is_taken_ = false;
};

}  // namespace gradmill
