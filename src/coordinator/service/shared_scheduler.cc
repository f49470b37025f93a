#include "coordinator/service/shared_scheduler.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include <fmt/core.h>

#include "base/error.h"

namespace gradmill::coordinator {
namespace {

using Clock = std::chrono::steady_clock;

constexpr std::chrono::milliseconds kTickIntervalMax{500};
// A tick that is this late means that the process was suspended.
constexpr std::chrono::milliseconds kSuspensionThreshold{500};
// A smaller change in the offset between the two clocks is noise from reading them in turn.
constexpr std::chrono::milliseconds kClockJump{1000};

/// Returns the Unix time, in milliseconds, of the steady clock's epoch.
std::int64_t wall_ms_at_zero() {
  using std::chrono::milliseconds;
  const auto wall = std::chrono::system_clock::now().time_since_epoch();
  const auto steady = Clock::now().time_since_epoch();
  return std::chrono::duration_cast<milliseconds>(wall - steady).count();
}

}  // namespace

SharedScheduler::SharedScheduler(const SchedulerOptions& options,
                                 std::unique_ptr<Policy> policy,
                                 KindFactory make_kind,
                                 std::function<void(Actions)> perform)
    : perform_(std::move(perform)), scheduler_(options, std::move(policy), std::move(make_kind)) {
  scheduler_.set_wall_ms(wall_ms_at_zero());
}

bool SharedScheduler::stop() {
  const std::lock_guard lock(mutex_);
  const bool was_running = !std::exchange(stopping_, true);
  changes_.check();
  wake_clock();
  return was_running;
}

std::unique_lock<std::mutex> SharedScheduler::lock_running() const {
  std::unique_lock lock(mutex_);
  check_running();
  return lock;
}

void SharedScheduler::check_running() const {
  if (stopping_) {
    throw Error(ErrorCode::kUnavailable, "the coordinator is stopping");
  }
}

const Job& SharedScheduler::job_at(const std::string& id) const {
  const Job* const job = scheduler_.find(id);
  if (job == nullptr) {
    throw Error(ErrorCode::kNotFound, fmt::format("no such job '{}'", id));
  }
  return *job;
}

void SharedScheduler::notify() {
  changes_.check();
  if (scheduler_.wakeup(event_time_).value_or(TimePoint::max()) < next_tick_) {
    wake_clock();
  }
}

TimePoint SharedScheduler::read_clock() {
  const TimePoint now = Clock::now();
  if (now - next_tick_ > kSuspensionThreshold) {
    scheduler_.extend_timeouts(now - clock_read_at_, now);
    next_tick_ = now;
  }
  clock_read_at_ = now;

  const std::int64_t wall_ms = wall_ms_at_zero();
  if (std::abs(wall_ms - scheduler_.wall_ms(TimePoint{})) > kClockJump.count()) {
    scheduler_.set_wall_ms(wall_ms);
  }
  return now;
}

void SharedScheduler::tick(Lock& lock) {
  const TimePoint start = Clock::now();
  const TimePoint due = std::clamp(
      scheduler_.wakeup(event_time_).value_or(TimePoint::max()), start, start + kTickIntervalMax);
  next_tick_ = due;
  tick_due_.wait_until(lock, due);
  if (!stopping_) {
    handle_locked([this](TimePoint now) { return scheduler_.tick(now); });
    read_clock();  // The tick itself may have stalled, for example on a full log pipe.
  }
  next_tick_ = TimePoint::max();
}

}  // namespace gradmill::coordinator
