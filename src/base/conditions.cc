#include "base/conditions.h"

#include "base/waiting.h"

namespace gradmill {

bool Conditions::await(std::unique_lock<std::mutex>& lock,
                       Clock::time_point deadline,
                       const std::function<bool()>& holds) {
  // The predicate may be false again by the time the waiter has the mutex.
  while (!holds()) {
    if (Clock::now() >= deadline) {
      return false;
    }
    const auto waiter = waiters_.emplace(waiters_.end(), holds);
    wait_until(waiter->called, lock, deadline, [&] { return waiter->is_called; });
    waiters_.erase(waiter);
  }
  return true;
}

void Conditions::check() noexcept {
  for (Waiter& waiter : waiters_) {
    if (waiter.is_called) {
      continue;
    }
    try {
      waiter.is_called = waiter.holds();
    } catch (...) {  // It throws again in the waiter's own thread.
      waiter.is_called = true;
    }
    if (waiter.is_called) {
      waiter.called.notify_one();
    }
  }
}

}  // namespace gradmill
