#include "ml/threads/parallel.h"

#include <omp.h>

#include "base/check.h"
#include "ml/threads/parallel_region.h"
#include "ml/threads/team.h"

namespace gradmill::ml {
namespace {

thread_local Team* current_team = nullptr;  // Set on the primary thread of with_team() only.

bool can_use_team() { return current_team != nullptr && !Team::is_in_loop(); }

}  // namespace

[[gnu::no_sanitize_thread]] void with_team(int threads, const std::function<void()>& task) {
  if (threads <= 1 || omp_get_level() > 0) {
    task();
    return;
  }
  thread_local ContentionBackoff backoff;  // Contention outlasts short tasks.
  Team team(threads, backoff);
  RegionGuard guard;
#pragma omp parallel num_threads(threads)
  if (omp_get_thread_num() == 0) {
    current_team = &team;
    guard.run(task);
    current_team = nullptr;
    team.stop();
  } else {
    guard.run([&] { team.serve(omp_get_thread_num()); });
  }
  guard.rethrow();
}

void detail::run_on_team(std::size_t count, int threads, const LoopBody& body) {
  if (can_use_team()) {
    GRADMILL_CHECK(threads == current_team->threads());
    current_team->run(count, body);
  } else if (omp_get_level() > 0) {
    parallel_for(count, 1, body);
  } else {
    with_team(threads, [&] { current_team->run(count, body); });
  }
}

[[gnu::no_sanitize_thread]] void coarse_parallel_for(std::size_t count,
                                                     int threads,
                                                     const LoopBody& body) {
  const auto iterate = [&](std::size_t i, int worker) {
    const KeepSubnormals
        keep;  // A pooled thread inherits its mode from the thread that created it.
    body(i, worker);
  };
  // Without a region, the body can still open its own.
  if (threads <= 1 || count <= 1) {
    for (std::size_t i = 0; i < count; ++i) {
      iterate(i, 0);
    }
    return;
  }
  RegionGuard guard;
#pragma omp parallel for schedule(dynamic) num_threads(threads)
  for (std::size_t i = 0; i < count; ++i) {
    guard.run([&] { iterate(i, omp_get_thread_num()); });
  }
  guard.rethrow();
}

int useful_parts(int threads) {
  if (threads <= 1) {
    return 1;
  }
  if (can_use_team()) {
    return current_team->useful_parts();
  }
  return omp_get_level() > 0 ? 1 : threads;
}

void start_workers(int threads) {
  with_team(threads, [] {});
}

}  // namespace gradmill::ml
