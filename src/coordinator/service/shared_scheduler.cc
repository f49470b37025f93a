#include "coordinator/service/shared_scheduler.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "base/error.h"

namespace gradmill::coordinator {
namespace {

using Clock = std::chrono::steady_clock;

// The clock wakes at least this often; when it is as late as kHeld, the process did not run.
constexpr std::chrono::milliseconds kPulse{500};
constexpr std::chrono::milliseconds kHeld{500};

// What the clock on the wall must be off by, to have been set or to have run on in a sleep.
constexpr std::chrono::milliseconds kClockJump{1000};

/// What the clock on the wall shows when the steady one shows its beginning.
std::int64_t wall_ms_at_zero() {
  using std::chrono::milliseconds;
  const auto wall = std::chrono::system_clock::now().time_since_epoch();
  const auto steady = Clock::now().time_since_epoch();
  return std::chrono::duration_cast<milliseconds>(wall - steady).count();
}

}  // namespace

SharedScheduler::SharedScheduler(const SchedulerOptions& options,
                                 std::unique_ptr<Policy> policy,
                                 std::function<void(Actions)> enact)
    : enact_(std::move(enact)), scheduler_(options, std::move(policy)) {
  scheduler_.set_wall_ms(wall_ms_at_zero());
}

bool SharedScheduler::stop() {
  const std::lock_guard lock(mutex_);
  const bool was_running = !std::exchange(stopping_, true);
  changes_.check();
  time_changed_.notify_all();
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
    throw Error(ErrorCode::kNotFound, "no such job '" + id + "'");
  }
  return *job;
}

void SharedScheduler::tell_of_change() {
  changes_.check();
  const std::optional<TimePoint> wakeup = scheduler_.wakeup(Clock::now());
  if (wakeup && (!wakeup_ || *wakeup < *wakeup_)) {
    time_changed_.notify_all();
  }
}

TimePoint SharedScheduler::time_now() {
  const TimePoint now = Clock::now();
  if (now - awake_at_ > kHeld) {
    // Held since some time after the last event: what nodes said then is not heard yet.
    scheduler_.excuse_silence(now - alive_at_, now);
    awake_at_ = now;
  }
  alive_at_ = now;
  // Smaller differences are those of reading two clocks one after the other.
  const std::int64_t wall_ms = wall_ms_at_zero();
  if (std::abs(wall_ms - scheduler_.wall_ms(TimePoint{})) > kClockJump.count()) {
    scheduler_.set_wall_ms(wall_ms);
  }
  return now;
}

void SharedScheduler::tick(Lock& lock,
                           const std::function<void(TimePoint)>& before,
                           const std::function<void()>& after) {
  const TimePoint now = Clock::now();
  wakeup_ = scheduler_.wakeup(now);
  awake_at_ = std::min(wakeup_.value_or(TimePoint::max()), now + kPulse);
  time_changed_.wait_until(lock, awake_at_);
  if (!stopping_) {
    const TimePoint woken = time_now();
    before(woken);
    enact_(scheduler_.tick(woken));
    after();
    changes_.check();
    static_cast<void>(time_now());  // It may have been held in here, by a log that nobody reads.
  }
  awake_at_ = TimePoint::max();
}

}  // namespace gradmill::coordinator
