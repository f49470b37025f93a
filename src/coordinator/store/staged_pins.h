// Protects the chunks of unfinished uploads from garbage collection.
#pragma once

#include <chrono>
#include <map>
#include <mutex>
#include <span>
#include <utility>

#include "coordinator/ports/job_store.h"

namespace gradmill::coordinator::storage {

/// Holds one pin per blob until it is released or expires. Thread-safe.
class StagedPins {
 public:
  void hold(const BlobRef& ref, BlobPin pin, std::chrono::milliseconds duration) {
    const std::lock_guard lock(mutex_);
    pins_[ref] = {std::move(pin), Clock::now() + duration};
  }

  void release(std::span<const BlobRef> refs) {
    const std::lock_guard lock(mutex_);
    for (const BlobRef& ref : refs) {
      pins_.erase(ref);
    }
  }

  void release_expired() {
    const std::lock_guard lock(mutex_);
    std::erase_if(pins_, [](const auto& entry) { return entry.second.expiry <= Clock::now(); });
  }

  void release_all() {
    const std::lock_guard lock(mutex_);
    pins_.clear();
  }

 private:
  using Clock = std::chrono::steady_clock;

  struct TimedPin {
    BlobPin pin;
    Clock::time_point expiry;
  };

  std::mutex mutex_;
  std::map<BlobRef, TimedPin> pins_;
};

}  // namespace gradmill::coordinator::storage
