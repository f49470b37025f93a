// Runs any kind of job on threads of the current process.
#pragma once

#include <functional>
#include <optional>
#include <stop_token>

#include "job/execution/task_runner.h"
#include "job/kind.h"

namespace gradmill::pipeline {

struct ExecutorOptions {
  int workers = 1;  ///< The number of threads, including the caller's.
  /// Cancels the running tasks and starts no others. Computations still finish, unless they read
  /// data, so the results that have arrived are committed.
  std::stop_token stop{};
  BlobLoader load{};  ///< For Task::prepare and computations.
  /// Computes a task, usually with a job::TaskRunner. Concurrent calls have distinct values of
  /// `worker`, in [0, workers). It may return kCancelled only after a stop request on `control`.
  std::function<job::RunResult(
      TaskKey, const TaskInput&, const job::TaskControl& control, int worker)>
      run_task{};
  /// Receives the commits in order; each is acknowledged on return. Calls never overlap.
  std::function<void(const job::Commit&)> on_commit{};
  /// If set, receives job::Effects::fits, like `on_commit`.
  std::function<void(std::uint32_t fit, const ml::FitProgress&)> on_fit_progress{};
  /// If set, receives job::Kind::progress() after every event, like `on_commit`.
  std::function<void(const job::Progress&)> on_progress{};
};

/// Starts `kind` and returns its outcome, or nothing if it was stopped first or has a successor.
/// There are no retries: an exception from a task, computation or callback ends the job and
/// propagates to the caller. Timers fire only when a worker is between tasks.
[[nodiscard]] std::optional<job::Outcome> execute_locally(job::Kind& kind,
                                                          const ExecutorOptions& options);

}  // namespace gradmill::pipeline
