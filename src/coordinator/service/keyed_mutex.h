// Mutual exclusion per key, which keeps concurrent callers from doing the same work twice.
#pragma once

#include <condition_variable>
#include <memory>
#include <mutex>
#include <set>

#include "base/time.h"
#include "base/waiting.h"

namespace gradmill::coordinator {

/// A mutex for each value of Key. Unlocked keys take no memory. Thread-safe.
template <class Key>
class KeyedMutex {
 public:
  /// Holds the lock until it is reset or destroyed. Must not outlive the KeyedMutex.
  using Guard = std::shared_ptr<void>;

  /// Locks `key`. Returns null if that is not possible before `deadline`.
  [[nodiscard]] Guard lock(const Key& key, TimePoint deadline = TimePoint::max()) {
    std::unique_lock held(mutex_);
    if (!wait_until(unlocked_, held, deadline, [&] { return !locked_.contains(key); })) {
      return nullptr;
    }
    const auto entry = locked_.insert(key).first;
    held.unlock();
    return {this, [entry](KeyedMutex* self) {
              const std::lock_guard relock(self->mutex_);
              self->locked_.erase(entry);
              self->unlocked_.notify_all();
            }};
  }

 private:
  std::mutex mutex_;
  std::condition_variable unlocked_;
  std::set<Key> locked_;
};

}  // namespace gradmill::coordinator
