// Turns that no single caller can keep from the others.
#pragma once

#include <chrono>
#include <condition_variable>
#include <list>
#include <memory>
#include <mutex>
#include <string>

namespace gradmill {

/// One at a time, caller by caller: however many requests of somebody wait, another caller waits
/// for one of them. Thread-safe.
class FairLine {
 public:
  using Clock = std::chrono::steady_clock;

  /// Null if the turn does not come before `deadline`. It ends with its last owner, whom this must
  /// outlive.
  [[nodiscard]] std::shared_ptr<void> await_turn(const std::string& caller,
                                                 Clock::time_point deadline) {
    std::unique_lock lock(mutex_);
    const auto place = line_.insert(line_.end(), caller);
    const bool has_come =
        changed_.wait_until(lock, deadline, [&] { return !is_taken_ && place == line_.begin(); });
    line_.erase(place);
    if (!has_come) {
      return nullptr;
    }
    is_taken_ = true;
    lock.unlock();
    return {this, [caller](FairLine* line) { line->end_turn(caller); }};
  }

 private:
  void end_turn(const std::string& caller) {
    const std::lock_guard lock(mutex_);
    // The sort is stable, and leaves each waiter his iterator.
    line_.sort(
        [&](const std::string& a, const std::string& b) { return a != caller && b == caller; });
    is_taken_ = false;
    changed_.notify_all();
  }

  std::mutex mutex_;  // guards all below
  std::condition_variable changed_;
  std::list<std::string> line_;  // the callers of those who wait, the next one first
  bool is_taken_ = false;
};

}  // namespace gradmill
