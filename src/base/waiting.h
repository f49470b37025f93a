// Waits on a condition variable whose deadline may be TimePoint::max().
//
// A standard library that was built for glibc before 2.30, such as conda-forge's, converts each
// deadline to the system clock. A distant one overflows there, and the wait becomes a busy loop.
#pragma once

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <mutex>

#include "base/time.h"

namespace gradmill {

/// Like std::condition_variable::wait_until(), which may also return early.
inline void wait_until(std::condition_variable& changed,
                       std::unique_lock<std::mutex>& lock,
                       TimePoint deadline) {
  changed.wait_until(lock, std::min(deadline, TimePoint::clock::now() + std::chrono::days(1)));
}

/// Waits until `holds()` or the deadline, and returns the last result of `holds()`.
bool wait_until(std::condition_variable& changed,
                std::unique_lock<std::mutex>& lock,
                TimePoint deadline,
                const auto& holds) {
  while (!holds()) {
    if (TimePoint::clock::now() >= deadline) {
      return false;
    }
    wait_until(changed, lock, deadline);
  }
  return true;
}

}  // namespace gradmill
