// Barrier-free work sharing among the threads of an OpenMP parallel region.
#pragma once

#include <semaphore.h>

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <mutex>

#include "ml/threads/contention_backoff.h"
#include "ml/threads/parallel.h"
#include "ml/threads/parallelism_estimate.h"

namespace gradmill::ml {

/// Distributes loop iterations over the threads of one parallel region. It creates no threads.
///
/// The primary thread calls run() for each loop and stop() at the end; every other thread calls
/// serve(). Threads claim iterations from an atomic counter. The primary thread waits only for
/// iterations that have been claimed, so a worker that gets no CPU time delays nothing. Between
/// loops, workers spin briefly and then sleep.
class Team {
 public:
  /// Creates the work scheduler for an OpenMP parallel region of at most `threads` threads.
  /// `backoff` decides when loops run serially instead, and must outlive this object.
  Team(int threads, ContentionBackoff& backoff);
  Team(const Team&) = delete;
  Team& operator=(const Team&) = delete;
  ~Team();

  [[nodiscard]] int threads() const { return threads_; }
  /// Returns how many parts to split the next parallel loop into, based on how many threads took
  /// part in recent loops.
  [[nodiscard]] int useful_parts() const;
  /// Calls body(i, worker) for each i in [0, count), in parallel, and rethrows an exception of
  /// `body`.
  void run(std::size_t count, const LoopBody& body);
  /// Tells all worker threads to stop waiting for parallel loops and return from serve().
  void stop();

  /// Executes iterations of parallel loops on a worker thread until stop() is called. `worker` is
  /// in [1, threads).
  void serve(int worker);

  /// Returns whether the calling thread is executing an iteration of a parallel loop.
  [[nodiscard]] static bool is_in_loop() noexcept;

 private:
  std::size_t claim_and_execute(int worker);
  void execute(std::size_t iteration, int worker) noexcept;
  void wake_worker();
  void wait_for_loop();
  void wait_for_workers();
  [[nodiscard]] bool has_unclaimed() const;
  [[nodiscard]] bool shares_core_with_primary() const;

  // Packs the range of unclaimed iterations and the number of busy workers into one word. A claim
  // therefore always applies to the current loop, however late the worker makes it.
  alignas(64) std::atomic<std::uint64_t> state_ = 0;
  const LoopBody* body_ = nullptr;  // Read only after a successful claim.
  std::atomic<int> primary_core_;
  std::atomic<int> participants_ = 0;  // Workers that took part in the current loop.
  const int threads_;
  const int cores_;
  ContentionBackoff& backoff_;    // Used by the primary thread only.
  ParallelismEstimate estimate_;  // Used by the primary thread only.

  alignas(64) std::atomic<int> workers_ = 0;  // OpenMP may provide fewer threads than requested.
  std::atomic<int> asleep_ = 0;               // Workers that wait for wakeups_ or are about to.
  sem_t
      wakeups_{};  // Not std::atomic::wait(), which yields the CPU several times before it sleeps.
  std::atomic<int> finished_loops_ = 0;  // The primary thread sleeps on this counter.
  std::atomic<bool> stopping_ = false;
  std::mutex mutex_;
  std::condition_variable stopped_;
  std::exception_ptr failure_;  // Guarded by mutex_.
};

}  // namespace gradmill::ml
