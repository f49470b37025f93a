#include "worker/worker_pool.h"

#include <algorithm>

#include "base/processors.h"

namespace gradmill::worker {

WorkerPool::Lease::Lease(WorkerPool& pool,
                         const WorkerFactory& factory,
                         const std::stop_token& stop)
    : pool_(pool) {
  std::unique_lock lock(pool.mutex_);
  if (!pool.released_.wait(lock, stop, [&] { return pool.leased_ < pool.capacity_; })) {
    throw Error(ErrorCode::kCancelled, "the operation was cancelled");
  }
  if (const auto found = std::ranges::find(pool.idle_, &factory, &Entry::factory);
      found != pool.idle_.end()) {
    held_.splice(held_.end(), pool.idle_, found);
  } else {
    held_.push_back({.factory = &factory});
  }
  if (++pool.leased_ + pool.idle_.size() > pool.capacity_) {
    pool.idle_.pop_back();
  }
}

WorkerPool::Lease::~Lease() {
  Entry& entry = held_.front();
  const bool is_reusable =
      entry.process != nullptr && entry.process->is_usable() && !entry.process->is_exhausted();
  const std::lock_guard lock(pool_.mutex_);
  if (is_reusable) {
    entry.expires_at = TimePoint::clock::now() + pool_.idle_timeout_;
    pool_.idle_.splice(pool_.idle_.begin(), held_);
  }
  --pool_.leased_;
  pool_.released_.notify_all();
}

WorkerProcess& WorkerPool::Lease::process() {
  Entry& entry = held_.front();
  if (entry.process == nullptr || !entry.process->is_usable()) {
    entry.process.reset();
    entry.process = (*entry.factory)();
  }
  return *entry.process;
}

WorkerPool::WorkerPool(std::size_t capacity, Duration idle_timeout)
    : capacity_(capacity),
      idle_timeout_(idle_timeout),
      reaper_([this](const std::stop_token& stop) { expire_idle_workers(stop); }) {}

WorkerPool& WorkerPool::shared() {
  static std::mutex mutex;
  static WorkerPool* pool = nullptr;  // Never destroyed, because models may outlive static objects.
  static pid_t owner = 0;
  const std::lock_guard lock(mutex);
  if (owner != ::getpid()) {  // A forked Python process must not use its parent's workers.
    pool = new WorkerPool(2 * static_cast<std::size_t>(usable_processors()) + 2,
                          std::chrono::minutes(1));
    owner = ::getpid();
  }
  return *pool;
}

void WorkerPool::evict(const WorkerFactory& factory) {
  const std::lock_guard lock(mutex_);
  idle_.remove_if([&](const Entry& entry) { return entry.factory == &factory; });
}

void WorkerPool::expire_idle_workers(const std::stop_token& stop) {
  std::condition_variable_any timer;
  std::unique_lock lock(mutex_);
  while (!stop.stop_requested()) {
    const TimePoint now = TimePoint::clock::now();
    idle_.remove_if([&](const Entry& entry) { return entry.expires_at <= now; });
    const TimePoint next = idle_.empty() ? now + idle_timeout_ : idle_.back().expires_at;
    timer.wait_until(lock, stop, next, [] { return false; });
  }
}

}  // namespace gradmill::worker
