// Starts a group of threads, all or none.
#pragma once

#include <functional>
#include <thread>
#include <vector>

namespace gradmill::node {

/// What one thread does.
struct ThreadPlan {
  std::function<void()> prepare;  ///< Optional; may throw.
  std::function<void()> run;      ///< Called once every thread is prepared.
};

/// Starts one thread per plan. Throws Error(kFailed) if a thread cannot be created, and propagates
/// exceptions from `prepare`. In both cases no `run` is called.
[[nodiscard]] std::vector<std::thread> start_together(const std::vector<ThreadPlan>& plans);

}  // namespace gradmill::node
