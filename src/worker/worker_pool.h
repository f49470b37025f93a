// Reuses worker processes, which are slow to start and to load.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <stop_token>
#include <thread>

#include "worker/worker_process.h"

namespace gradmill::worker {

/// Starts a worker and prepares its state, such as a loaded model. The address of a factory
/// identifies its workers in a pool, so evict them before destroying it.
using WorkerFactory = std::function<std::unique_ptr<WorkerProcess>()>;

/// A bounded set of workers with least-recently-used eviction and an idle timeout. Thread-safe.
class WorkerPool {
  struct Entry {
    const WorkerFactory* factory = nullptr;
    std::unique_ptr<WorkerProcess> process{};
    TimePoint expires_at{};
  };

 public:
  /// The exclusive use of one place in the pool. Not thread-safe.
  class Lease {
   public:
    /// Waits while all places are leased. Throws Error(kCancelled).
    Lease(WorkerPool& pool, const WorkerFactory& factory, const std::stop_token& stop);
    Lease(const Lease&) = delete;
    Lease& operator=(const Lease&) = delete;
    ~Lease();

    /// Returns a usable worker, calling the factory if there is none yet or the last one was lost.
    [[nodiscard]] WorkerProcess& process();

   private:
    WorkerPool& pool_;
    std::list<Entry> held_;  // One entry, which returns to the pool without an allocation.
  };

  WorkerPool(std::size_t capacity, Duration idle_timeout);

  /// Returns the pool of this process. Its capacity lets every processor alternate between two
  /// kinds of worker, with two to spare. Idle workers end after a minute.
  [[nodiscard]] static WorkerPool& shared();

  /// Ends the idle workers that `factory` has started.
  void evict(const WorkerFactory& factory);

 private:
  void expire_idle_workers(const std::stop_token& stop);

  const std::size_t capacity_;
  const Duration idle_timeout_;
  std::mutex mutex_;  // Guards idle_ and leased_.
  std::condition_variable_any released_;
  std::list<Entry> idle_;  // Most recently used first.
  std::size_t leased_ = 0;
  std::jthread reaper_;
};

}  // namespace gradmill::worker
