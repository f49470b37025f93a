#include "ml/threads/team.h"

#include <sched.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/check.h"
#include "base/processors.h"
#include "ml/numerics/flush_subnormals.h"

namespace gradmill::ml {
namespace {

using Clock = ContentionBackoff::Clock;

// The units of the three fields of Team::state_.
constexpr std::uint64_t kBeginUnit = 1;
constexpr std::uint64_t kEndUnit = std::uint64_t{1} << 24U;
constexpr std::uint64_t kWorkerUnit = std::uint64_t{1} << 48U;

std::size_t unclaimed_begin(std::uint64_t state) { return state % kEndUnit; }
std::size_t unclaimed_end(std::uint64_t state) { return state % kWorkerUnit / kEndUnit; }

// How long a thread spins before it sleeps. Waking a thread takes about as long.
constexpr std::chrono::microseconds kSpinTime{50};
// How long a worker pauses when it finds itself on the primary thread's core.
constexpr std::chrono::milliseconds kSharedCorePause{3};

thread_local bool in_loop = false;

alignas(64) std::atomic<int> busy_threads = 0;  // Over all teams of the process.

/// Marks the calling thread as executing loop iterations.
class BusyScope {
 public:
  BusyScope() {
    in_loop = true;
    ++busy_threads;
  }
  BusyScope(const BusyScope&) = delete;
  BusyScope& operator=(const BusyScope&) = delete;
  ~BusyScope() {
    --busy_threads;
    in_loop = false;
  }
};

int core_count() {
  thread_local const int cores = usable_processors();  // Cached, because it reads cgroup files.
  return cores;
}

}  // namespace

Team::Team(int threads, ContentionBackoff& backoff)
    : primary_core_(::sched_getcpu()),
      threads_(threads),
      cores_(core_count()),
      backoff_(backoff),
      estimate_(threads) {
  ::sem_init(&wakeups_, 0, 0);
}

Team::~Team() { ::sem_destroy(&wakeups_); }

void Team::stop() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  stopped_.notify_all();
  for (int worker = 1; worker < threads_; ++worker) {
    ::sem_post(&wakeups_);
  }
}

bool Team::is_in_loop() noexcept { return in_loop; }

int Team::useful_parts() const {
  return backoff_.allows_parallelism(Clock::now()) ? std::min(threads_, estimate_.parts()) : 1;
}

void Team::run(std::size_t count, const LoopBody& body) {
  GRADMILL_CHECK(count > 0 && count < kEndUnit);
  const Clock::time_point start = Clock::now();
  // If this thread takes the last free core, a worker could only preempt another team's thread.
  if (!backoff_.allows_parallelism(start) || busy_threads + 1 >= cores_) {
    estimate_.add(1);
    const BusyScope busy;
    parallel_for(count, 1, body);
    return;
  }
  body_ = &body;
  primary_core_ = ::sched_getcpu();
  // Iteration 0 is reserved for this thread, which estimates the serial time from its own share.
  state_ = count * kEndUnit + kBeginUnit;
  wake_worker();
  const Clock::time_point own_start = Clock::now();
  const std::size_t own_iterations = claim_and_execute(0);
  const Clock::time_point own_end = Clock::now();
  wait_for_workers();
  estimate_.add(1 + participants_.exchange(0));
  if (failure_) {
    std::rethrow_exception(std::exchange(failure_, nullptr));
  }
  const Clock::time_point end = Clock::now();
  const Clock::duration serial_time = (own_end - own_start) * count / own_iterations;
  backoff_.add(serial_time - (end - start), end);
}

void Team::serve(int worker) {
  ++workers_;
  while (!stopping_) {
    if (!has_unclaimed()) {
      wait_for_loop();
    } else if (shares_core_with_primary()) {
      wake_worker();  // Another worker may have a core to itself.
      std::unique_lock lock(mutex_);
      stopped_.wait_for(lock, kSharedCorePause, [this] { return stopping_.load(); });
    } else {
      wake_worker();
      if (claim_and_execute(worker) == 0) {
        continue;
      }
      ++participants_;
      if (state_.fetch_sub(kWorkerUnit) < 2 * kWorkerUnit) {
        ++finished_loops_;
        finished_loops_.notify_one();
      }
    }
  }
}

/// Executes iterations until all are claimed, and returns how many. The primary thread claims from
/// the front and workers from the back, so each tends to reuse the data that is in its cache.
std::size_t Team::claim_and_execute(int worker) {
  const FlushSubnormals flush;
  const BusyScope busy;
  std::size_t done = 0;
  if (worker == 0) {
    execute(0, worker);
    ++done;
  }
  std::uint64_t state = state_;
  while (unclaimed_begin(state) < unclaimed_end(state)) {
    const std::uint64_t joining = done == 0 ? kWorkerUnit : 0;
    const std::uint64_t next = worker == 0 ? state + kBeginUnit : state - kEndUnit + joining;
    if (state_.compare_exchange_weak(state, next)) {
      execute(worker == 0 ? unclaimed_begin(state) : unclaimed_end(state) - 1, worker);
      ++done;
      state = state_;
    }
  }
  return done;
}

void Team::execute(std::size_t iteration, int worker) noexcept {
  try {
    (*body_)(iteration, worker);
  } catch (...) {
    const std::lock_guard lock(mutex_);
    failure_ = std::current_exception();
    state_ &= ~(kWorkerUnit - 1);  // Cancels the unclaimed iterations.
  }
}

/// Wakes one sleeping worker, which wakes the next, until as many are awake as there are cores.
void Team::wake_worker() {
  int asleep = asleep_;
  while (asleep > 0 && workers_ - asleep < cores_) {
    if (asleep_.compare_exchange_weak(asleep, asleep - 1)) {
      ::sem_post(&wakeups_);
      return;
    }
  }
}

void Team::wait_for_loop() {
  const Clock::time_point spin_end = Clock::now() + kSpinTime;
  while (!has_unclaimed() && !stopping_) {
    if (Clock::now() < spin_end && !shares_core_with_primary()) {
      continue;
    }
    ++asleep_;
    if (has_unclaimed()) {
      wake_worker();  // Avoids a lost wake-up if the loop was published just before the increment.
    }
    while (::sem_wait(&wakeups_) != 0) {  // Interrupted by a signal.
    }
  }
}

void Team::wait_for_workers() {
  const Clock::time_point spin_end = Clock::now() + kSpinTime;
  while (state_ >= kWorkerUnit) {
    if (Clock::now() < spin_end) {
      continue;
    }
    const int finished = finished_loops_;
    if (state_ >= kWorkerUnit) {
      finished_loops_.wait(finished);
    }
  }
}

bool Team::has_unclaimed() const {
  const std::uint64_t state = state_;
  return unclaimed_begin(state) < unclaimed_end(state);
}

bool Team::shares_core_with_primary() const { return ::sched_getcpu() == primary_core_; }

}  // namespace gradmill::ml
