#include "ml/team.h"

#include <sched.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/check.h"
#include "base/processors.h"
#include "ml/flush_subnormals.h"
#include "ml/parallel.h"

namespace gradmill::ml {
namespace {

using Clock = HelpBalance::Clock;

// The parts of open_.
constexpr std::uint64_t kFirstPiece = 1;
constexpr std::uint64_t kEndPiece = std::uint64_t{1} << 24U;
constexpr std::uint64_t kOneHelper = std::uint64_t{1} << 48U;

std::size_t first_open(std::uint64_t open) { return open % kEndPiece; }
std::size_t end_open(std::uint64_t open) { return open % kOneHelper / kEndPiece; }

// A thread looks for so long for what is about to come, before it sleeps: to wake it costs the
// other one microseconds, and itself more.
constexpr std::chrono::microseconds kLook{50};
// A helper without a processor of its own stays away for so long.
constexpr std::chrono::milliseconds kAway{3};

thread_local bool is_in_piece = false;

alignas(64) std::atomic<int> threads_at_work = 0;  // Of all teams of the process.

/// The calling thread is within a piece for as long as this lives.
class AtWork {
 public:
  AtWork() {
    is_in_piece = true;
    ++threads_at_work;
  }
  AtWork(const AtWork&) = delete;
  AtWork& operator=(const AtWork&) = delete;
  ~AtWork() {
    --threads_at_work;
    is_in_piece = false;
  }
};

}  // namespace

// The other constructor makes it whole, so that the destructor ends what was started when one
// fails.
Team::Team() : processors_(usable_processors()) { ::sem_init(&calls_, 0, 0); }

Team::Team(int threads) : Team() {
  turnout_ = Turnout(threads);
  asleep_ = helper_count_ = threads - 1;
  for (int worker = 1; worker < threads; ++worker) {
    helpers_.emplace_back([this, worker] { help(worker); });
  }
}

Team::~Team() {
  stopping_ = true;
  for (std::size_t each = 0; each < helpers_.size(); ++each) {
    ::sem_post(&calls_);
  }
  for (std::thread& helper : helpers_) {
    helper.join();
  }
  ::sem_destroy(&calls_);
}

bool Team::is_at_work() noexcept { return is_in_piece; }

int Team::useful_parts() const {
  return balance_.pays(Clock::now()) ? std::min(threads(), turnout_.parts()) : 1;
}

void Team::run(std::size_t count, const Piece& piece) {
  GRADMILL_CHECK(count > 0 && count < kEndPiece);
  const Clock::time_point start = Clock::now();
  // Where the caller takes the last free processor, a helper could only take another team's.
  if (!balance_.pays(start) || threads_at_work + 1 >= processors_) {
    turnout_.add(1);
    const AtWork at_work;
    parallel_for(count, 1, piece);
    return;
  }
  piece_ = &piece;
  processor_ = ::sched_getcpu();
  // The caller has the first: by its own pieces it knows how long it would have taken alone.
  open_ = count * kEndPiece + kFirstPiece;
  call_helper();
  const Clock::time_point called = Clock::now();
  const std::size_t own = work(0);
  const Clock::time_point done = Clock::now();
  wait_for_helpers();
  turnout_.add(1 + came_.exchange(0));
  if (failure_) {
    std::rethrow_exception(std::exchange(failure_, nullptr));
  }
  const Clock::time_point end = Clock::now();
  const Clock::duration alone = (done - called) * count / own;
  balance_.add(alone - (end - start), end);
}

void Team::help(int worker) {
  sleep_until_called();
  while (!stopping_) {
    if (!has_pieces()) {
      wait_for_pieces();
    } else if (is_in_the_way()) {
      call_helper();  // Another one may have a processor of its own.
      std::this_thread::sleep_for(kAway);
    } else {
      call_helper();
      if (work(worker) == 0) {
        continue;
      }
      ++came_;
      if (open_.fetch_sub(kOneHelper) < 2 * kOneHelper) {
        ++ends_;
        ends_.notify_one();
      }
    }
  }
}

/// Does pieces until all are begun, and returns how many. The caller takes them from the front, and
/// helpers from the end, so that each finds much in its cache that it had there in the last loop.
std::size_t Team::work(int worker) {
  const FlushSubnormals flush;
  const AtWork at_work;
  std::size_t done = 0;
  if (worker == 0) {
    do_piece(0, worker);
    ++done;
  }
  std::uint64_t open = open_;
  while (first_open(open) < end_open(open)) {
    const std::uint64_t joins = done == 0 ? kOneHelper : 0;
    const std::uint64_t rest = worker == 0 ? open + kFirstPiece : open - kEndPiece + joins;
    if (open_.compare_exchange_weak(open, rest)) {
      do_piece(worker == 0 ? first_open(open) : end_open(open) - 1, worker);
      ++done;
      open = open_;
    }
  }
  return done;
}

void Team::do_piece(std::size_t i, int worker) noexcept {
  try {
    (*piece_)(i, worker);
  } catch (...) {
    const std::lock_guard lock(mutex_);
    failure_ = std::current_exception();
    open_ &= ~(kOneHelper - 1);  // The others are not begun.
  }
}

void Team::sleep_until_called() {
  while (::sem_wait(&calls_) != 0) {  // A signal came.
  }
}

/// Wakes one that sleeps and that nobody has called; it wakes the next. No more helpers are awake
/// than there are processors.
void Team::call_helper() {
  int asleep = asleep_;
  while (asleep > 0 && helper_count_ - asleep < processors_) {
    if (asleep_.compare_exchange_weak(asleep, asleep - 1)) {
      ::sem_post(&calls_);
      return;
    }
  }
}

void Team::wait_for_pieces() {
  const Clock::time_point end = Clock::now() + kLook;
  while (!has_pieces() && !stopping_) {
    if (Clock::now() < end && !is_in_the_way()) {
      continue;
    }
    ++asleep_;
    if (has_pieces()) {
      call_helper();  // The caller may have come before it could know of this one.
    }
    sleep_until_called();
  }
}

void Team::wait_for_helpers() {
  const Clock::time_point end = Clock::now() + kLook;
  while (open_ >= kOneHelper) {
    if (Clock::now() < end) {
      continue;
    }
    const int ends = ends_;
    if (open_ >= kOneHelper) {
      ends_.wait(ends);
    }
  }
}

bool Team::has_pieces() const {
  const std::uint64_t open = open_;
  return first_open(open) < end_open(open);
}

/// Whether the calling helper takes the processor from the one whom it is to help.
bool Team::is_in_the_way() const { return ::sched_getcpu() == processor_; }

}  // namespace gradmill::ml
