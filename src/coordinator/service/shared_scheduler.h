// The scheduler with its lock and its time.
#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "base/conditions.h"
#include "coordinator/core/scheduler/scheduler.h"

namespace gradmill::coordinator {

/// What all threads of the coordinator share. No call to a node or to the store is made under its
/// lock, which is never held while another one is taken but those of the short, leaf-level critical
/// sections of NodeSession, Journal, GarbageCollector and SlicedWork. An `event` takes
/// the time, and returns the actions of one of the scheduler's events.
class SharedScheduler {
 public:
  using Lock = std::unique_lock<std::mutex>;

  /// The clock on the wall of `options` is set here. `enact` is called with the lock.
  SharedScheduler(const SchedulerOptions& options,
                  std::unique_ptr<Policy> policy,
                  std::function<void(Actions)> enact);

  [[nodiscard]] Lock lock() const { return Lock(mutex_); }
  /// The lock, after check_running().
  [[nodiscard]] Lock lock_running() const;
  /// Takes the lock for handle_locked(), unless the coordinator is stopping.
  template <class Event>
  void handle(const Event& event) {
    const std::lock_guard lock(mutex_);
    if (!stopping_) {
      handle_locked(event);
    }
  }
  /// Takes the lock and wakes all who wait; false if it was stopping already.
  [[nodiscard]] bool stop();

  // All below needs the lock.

  [[nodiscard]] Scheduler* operator->() { return &scheduler_; }
  [[nodiscard]] const Scheduler* operator->() const { return &scheduler_; }
  [[nodiscard]] const Scheduler& operator*() const { return scheduler_; }
  /// Throws Error(kNotFound).
  [[nodiscard]] const Job& job_at(const std::string& id) const;
  [[nodiscard]] bool is_stopping() const { return stopping_; }
  /// Throws Error(kUnavailable) if the coordinator is stopping.
  void check_running() const;

  /// Runs `event` on the scheduler, now, and enacts what it answers. For want of memory the process
  /// ends: the store is consistent, while a scheduler that has half decided is not.
  template <class Event>
  // NOLINTNEXTLINE(bugprone-exception-escape): that is the end of the process, as is said above
  void decide(const Event& event) noexcept {
    enact_(event(time_now()));
  }
  /// As decide(), and then tell_of_change().
  template <class Event>
  void handle_locked(const Event& event) {
    decide(event);
#ifndef NDEBUG
    scheduler_.check_invariants();
#endif
    tell_of_change();
  }
  /// Wakes those whose wait is over, and the clock if it sleeps for too long now.
  void tell_of_change();
  /// The time for events, once what happened while the process did not run is accounted for.
  [[nodiscard]] TimePoint time_now();

  /// Waits until `holds`, which looks at what the lock guards, is true, or the coordinator is
  /// stopping, for `wait` at most. See Conditions.
  void await(Lock& lock, Duration wait, const std::function<bool()>& holds) {
    changes_.await(lock, TimePoint::clock::now() + wait, [&] { return stopping_ || holds(); });
  }
  /// As Conditions::await(), which no stop ends.
  bool await_through_stop(Lock& lock, TimePoint deadline, const std::function<bool()>& holds) {
    return changes_.await(lock, deadline, holds);
  }

  /// For the one thread that is the clock: sleeps until a tick is due, for half a second at most,
  /// and makes it between `before` and `after`, unless the coordinator is stopping by then.
  void tick(Lock& lock,
            const std::function<void(TimePoint)>& before,
            const std::function<void()>& after);
  void wake_clock() { time_changed_.notify_all(); }

 private:
  const std::function<void(Actions)> enact_;
  mutable std::mutex mutex_;  // guards all below
  Conditions changes_;
  std::condition_variable time_changed_;
  Scheduler scheduler_;
  std::optional<TimePoint> wakeup_;        // when the scheduler wants to be asked
  TimePoint awake_at_ = TimePoint::max();  // until when the clock sleeps, if it does
  TimePoint alive_at_{};                   // of the last event
  bool stopping_ = false;
};

}  // namespace gradmill::coordinator
