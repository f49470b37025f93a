// The scheduler, together with its lock and its clock.
#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <string>

#include "base/conditions.h"
#include "coordinator/scheduler/scheduler.h"

namespace gradmill::coordinator {

/// Shares the scheduler among the coordinator's threads.
///
/// Nothing calls a node or the store under its lock, and only leaf locks are taken under it. An
/// `event` is a callable that takes the current time and returns the scheduler's Actions.
class SharedScheduler {
 public:
  using Lock = std::unique_lock<std::mutex>;

  /// Overrides `options.wall_ms`. `perform` carries out actions, and is called under the lock.
  SharedScheduler(const SchedulerOptions& options,
                  std::unique_ptr<Policy> policy,
                  KindFactory make_kind,
                  std::function<void(Actions)> perform);

  [[nodiscard]] Lock lock() const { return Lock(mutex_); }
  /// Takes the lock and calls check_running().
  [[nodiscard]] Lock lock_running() const;

  /// Takes the lock and calls handle_locked(). Drops the event if the coordinator is stopping.
  template <class Event>
  void handle(const Event& event) {
    const std::lock_guard lock(mutex_);
    if (!stopping_) {
      handle_locked(event);
    }
  }

  /// Starts the shutdown and wakes all waiting threads. Returns false if it had already started.
  [[nodiscard]] bool stop();

  // The remaining methods require the lock.

  [[nodiscard]] Scheduler* operator->() { return &scheduler_; }
  [[nodiscard]] const Scheduler* operator->() const { return &scheduler_; }
  [[nodiscard]] const Scheduler& operator*() const { return scheduler_; }

  /// Returns the job with this id. Throws Error(kNotFound).
  [[nodiscard]] const Job& job_at(const std::string& id) const;

  [[nodiscard]] bool is_stopping() const { return stopping_; }
  /// Throws Error(kUnavailable) if the coordinator is stopping.
  void check_running() const;

  /// Runs `event`, performs its actions and calls notify(). An exception, such as std::bad_alloc,
  /// terminates the process: the store is still consistent then, but the scheduler may not be.
  template <class Event>
  // NOLINTNEXTLINE(bugprone-exception-escape): termination is intended
  void handle_locked(const Event& event) noexcept {
    event_time_ = read_clock();
    perform_(event(event_time_));
#ifndef NDEBUG
    scheduler_.check_invariants();
#endif
    notify();
  }

  /// Returns the time of the current or latest event.
  [[nodiscard]] TimePoint event_time() const { return event_time_; }

  /// Wakes the threads whose condition now holds, and the clock thread if its tick is due earlier.
  void notify();

  /// Waits until `holds` returns true, the coordinator is stopping, or `wait` has passed. Other
  /// threads evaluate `holds` under the lock; see Conditions.
  void await(Lock& lock, Duration wait, const std::function<bool()>& holds) {
    changes_.await(lock, TimePoint::clock::now() + wait, [&] { return stopping_ || holds(); });
  }

  /// Waits like Conditions::await(), even during a shutdown.
  bool await_through_stop(Lock& lock, TimePoint deadline, const std::function<bool()>& holds) {
    return changes_.await(lock, deadline, holds);
  }

  /// Sleeps until a tick is due, for at most half a second, and delivers it. Clock thread only.
  void tick(Lock& lock);
  void wake_clock() { tick_due_.notify_all(); }

 private:
  /// Returns the time, after compensating for a suspension or a jump of the system clock.
  TimePoint read_clock();

  const std::function<void(Actions)> perform_;

  mutable std::mutex mutex_;  // Guards the members below.
  Conditions changes_;
  std::condition_variable tick_due_;
  Scheduler scheduler_;
  TimePoint next_tick_ = TimePoint::max();  // Set while the clock thread is in tick().
  TimePoint event_time_{};
  TimePoint clock_read_at_{};
  bool stopping_ = false;
};

}  // namespace gradmill::coordinator
