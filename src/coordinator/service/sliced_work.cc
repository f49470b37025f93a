#include "coordinator/service/sliced_work.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

namespace gradmill::coordinator {
namespace {

constexpr std::chrono::milliseconds kTurn{5};
constexpr std::chrono::milliseconds kOverdue = 2 * kTurn;
// Each of so many turns is for whoever has waited for longest.
constexpr std::uint64_t kOpenTurn = 4;

}  // namespace

void SlicedWork::start(std::size_t spare_threads) {
  threads_.emplace_back([this] { serve(); });
  while (threads_.size() <= spare_threads) {
    threads_.emplace_back([this] { stand_by(); });
  }
}

void SlicedWork::stop() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
    filled_.notify_one();
    crowded_.notify_all();
  }
  for (std::thread& thread : std::exchange(threads_, {})) {
    thread.join();
  }
}

void SlicedWork::add(JobNumber number, const JobPriority& priority, Parts work) {
  const std::lock_guard lock(mutex_);
  if (!shares_.knows(number)) {
    shares_.add(number, WorkKind::kTraining, priority);
  }
  Job& job = jobs_[number];
  if (job.work.empty()) {
    shares_.arrived(number);
  }
  job.work.push_back(std::move(work));
  waiting_ += job.work.size() == 1 ? 1U : 0U;
  filled_.notify_one();
  wake_spare();
}

void SlicedWork::forget(JobNumber number) {
  const std::lock_guard lock(mutex_);
  const auto job = jobs_.find(number);
  if (job == jobs_.end()) {
    return;
  }
  job->second.is_over = true;
  if (job->second.work.empty()) {
    jobs_.erase(job);
    shares_.remove(number);
  }
}

void SlicedWork::serve() {
  std::unique_lock lock(mutex_);
  for (;;) {
    filled_.wait(lock, [this] { return stopping_ || waiting_ > 0; });
    if (stopping_) {
      return;
    }
    take_turn(lock);
  }
}

void SlicedWork::stand_by() {
  std::unique_lock lock(mutex_);
  while (!stopping_) {
    const Clock::time_point overdue =
        is_crowded() ? *overdue_at_.rbegin() : Clock::time_point::max();
    if (overdue <= Clock::now()) {
      take_turn(lock);
      filled_.notify_one();
    } else if (is_crowded() && !is_watched_) {
      is_watched_ = true;
      crowded_.wait_until(lock, overdue);
      is_watched_ = false;
    } else {
      crowded_.wait(lock);
    }
  }
}

void SlicedWork::wake_spare() {
  if (is_crowded() && (!is_watched_ || *overdue_at_.rbegin() <= Clock::now())) {
    crowded_.notify_one();
  }
}

JobNumber SlicedWork::next() const {
  std::vector<JobNumber> waiting;
  for (const auto& [number, job] : jobs_) {
    if (!job.work.empty() && !job.has_turn) {
      waiting.push_back(number);
    }
  }
  if (turns_ % kOpenTurn != 0) {
    return shares_.first(waiting).value();
  }
  return *std::min_element(waiting.begin(), waiting.end(), [this](JobNumber one, JobNumber two) {
    return jobs_.at(one).last_turn < jobs_.at(two).last_turn;
  });
}

void SlicedWork::take_turn(std::unique_lock<std::mutex>& lock) {
  ++turns_;
  const JobNumber number = next();
  Job& job = jobs_.at(number);
  job.last_turn = turns_;
  job.has_turn = true;
  --waiting_;
  const auto overdue_at = overdue_at_.insert(Clock::now() + kOverdue);
  wake_spare();
  const FairShare::Charge charge =
      shares_.charge(number, {.seconds = std::chrono::duration<double>(kTurn).count()});
  Parts& work = job.work.front();  // It stays there, whatever others add meanwhile.
  lock.unlock();
  const Clock::time_point start = Clock::now();
  Clock::duration taken{};
  bool is_done = false;
  while (!is_done && taken < kTurn) {
    is_done = !work();
    taken = Clock::now() - start;
  }
  if (is_done) {
    work = nullptr;  // What it held may take a while to free.
  }
  lock.lock();
  shares_.settle(charge, {.seconds = std::chrono::duration<double>(taken).count()});
  overdue_at_.erase(overdue_at);
  job.has_turn = false;
  if (is_done) {
    job.work.pop_front();
  }
  if (!job.work.empty()) {
    ++waiting_;
  } else if (job.is_over) {
    jobs_.erase(number);
    shares_.remove(number);
  }
}

}  // namespace gradmill::coordinator
