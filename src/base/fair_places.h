// Places that no single caller can take all of.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <mutex>
#include <string>

namespace gradmill {

/// Hands out places, for streams or for requests under way. The last eighth is for callers who have
/// few, so that nobody can take a server away from the others. Thread-safe.
class FairPlaces {
 public:
  explicit FairPlaces(std::ptrdiff_t count) : count_(count), for_anybody_(count - count / 8) {}

  /// Null if there is none. A place is free again when its last owner goes, whom this must outlive.
  /// Where there are no users, the name is empty.
  [[nodiscard]] std::shared_ptr<void> take(const std::string& caller) {
    if (!count_in(caller)) {
      return nullptr;
    }
    return {this, [caller](FairPlaces* places) { places->count_out(caller); }};
  }

 private:
  bool count_in(const std::string& caller) {
    constexpr int kFew = 8;
    const std::lock_guard lock(mutex_);
    if (taken_ == count_ ||
        (!caller.empty() && taken_ >= for_anybody_ && by_caller_[caller] >= kFew)) {
      return false;
    }
    ++taken_;
    ++by_caller_[caller];
    return true;
  }

  void count_out(const std::string& caller) {
    const std::lock_guard lock(mutex_);
    --taken_;
    if (--by_caller_[caller] == 0) {
      by_caller_.erase(caller);
    }
  }

  const std::ptrdiff_t count_;
  const std::ptrdiff_t for_anybody_;
  std::mutex mutex_;  // guards the two below
  std::ptrdiff_t taken_ = 0;
  std::map<std::string, int> by_caller_;
};

}  // namespace gradmill
