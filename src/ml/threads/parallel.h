// Parallel loops on OpenMP threads.
#pragma once

#include <cstddef>
#include <functional>

#include "ml/numerics/flush_subnormals.h"

namespace gradmill::ml {

/// The body of a parallel loop. `worker` identifies the executing thread and is in [0, threads), so
/// it can index per-thread scratch memory. Which worker runs which iteration depends on timing.
using LoopBody = std::function<void(std::size_t iteration, int worker)>;

/// Runs `task` on the calling thread inside one OpenMP parallel region of `threads` threads.
///
/// The other threads execute iterations of the parallel_for() loops in `task`, so these loops need
/// no region or barrier of their own. Exceptions propagate to the caller. If the caller is already
/// in a parallel region, `task` is simply called. Thread-safe.
void with_team(int threads, const std::function<void()>& task);

namespace detail {
void run_on_team(std::size_t count, int threads, const LoopBody& body);
}

/// Calls body(i, worker) for each i in [0, count), for loops that last only microseconds.
///
/// Uses the thread team of the enclosing with_team(), or else opens an OpenMP parallel region for
/// this loop. `threads` must be 1, for a serial loop, or the size of that team. The caller works
/// too, and waits only for iterations that have already started. Subnormal numbers are flushed to
/// zero in `body`. Nested loops run serially. If `body` throws, one exception is rethrown after all
/// threads have stopped.
template <class F>
void parallel_for(std::size_t count, int threads, const F& body) {
  if (threads > 1 && count > 1) {
    detail::run_on_team(count, threads, std::cref(body));
    return;
  }
  const FlushSubnormals flush;
  for (std::size_t i = 0; i < count; ++i) {
    body(i, 0);
  }
}

/// Calls body(i, worker) for each i in [0, count) with `omp parallel for`, for iterations that last
/// milliseconds or more. Subnormal numbers are kept. If `body` throws, the iterations that have not
/// started are skipped and one exception is rethrown. Thread-safe.
void coarse_parallel_for(std::size_t count, int threads, const LoopBody& body);

/// Returns the number of parts, from 1 to `threads`, into which the next parallel_for() should
/// split its work. The number is small on a busy machine, so results must not depend on it.
[[nodiscard]] int useful_parts(int threads);

/// Creates the calling thread's OpenMP thread pool in advance. OpenMP exits the process if it
/// cannot create a thread, so a server calls this before it accepts work.
void start_workers(int threads);

}  // namespace gradmill::ml
