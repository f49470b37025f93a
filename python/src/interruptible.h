// Calls into C++ that release the GIL, respond to Ctrl-C, and leave the process safe to fork.
//
// GCC's OpenMP runtime keeps a pool for each thread that has opened a parallel region. A forked
// child inherits the pool without its threads, and hangs in its next region. Parallel work
// therefore never runs on a Python thread, but on a new thread whose pool ends with the call.
#pragma once

#include <functional>
#include <mutex>
#include <optional>
#include <stop_token>
#include <type_traits>
#include <utility>

#include <nanobind/nanobind.h>

#include "gradmill/train.h"

namespace gradmill::python {

namespace detail {
void run_on_new_thread(const std::function<void(std::stop_token)>& work,
                       const std::function<void()>& poll);
}

/// Runs work(stop_token) on a new thread without the GIL, and returns its result or rethrows its
/// exception. The caller must hold the GIL.
///
/// Every 50 ms, and once after `work` has succeeded, the calling thread runs Python's signal
/// handlers and `poll` with the GIL. If either throws, as for Ctrl-C, this function requests a
/// stop, waits for `work`, and rethrows.
template <class Work>
auto run_interruptible(Work&& work, const std::function<void()>& poll = {}) {
  using Result = std::invoke_result_t<Work&, std::stop_token>;
  if constexpr (std::is_void_v<Result>) {
    detail::run_on_new_thread(std::ref(work), poll);
  } else {
    std::optional<Result> result;
    detail::run_on_new_thread([&](const std::stop_token& stop) { result.emplace(work(stop)); },
                              poll);
    return std::move(*result);
  }
}

using ProgressCallback = std::function<void(JobProgress)>;

/// Runs work(TrainOptions, stop_token) as in run_interruptible(), and passes the job's latest
/// progress to `on_progress`, which may be empty. If Ctrl-C leaves a model, the exception has that
/// result in its attribute `partial_result`.
template <class Work>
TrainResult run_training(TrainOptions options, const ProgressCallback& on_progress, Work&& work) {
  std::mutex mutex;
  JobProgress latest;
  std::function<void()> poll;
  if (on_progress) {
    options.on_progress = [&](const JobProgress& progress) {
      const std::lock_guard lock(mutex);
      latest = progress;
    };
    poll = [&] {
      std::unique_lock lock(mutex);
      JobProgress progress = latest;
      lock.unlock();
      on_progress(std::move(progress));
    };
  }
  std::optional<TrainResult> result;
  try {
    run_interruptible([&](const std::stop_token& stop) { result = work(options, stop); }, poll);
  } catch (const nanobind::python_error& interruption) {
    if (result && interruption.matches(PyExc_KeyboardInterrupt)) {
      nanobind::setattr(interruption.value(), "partial_result", nanobind::cast(std::move(*result)));
    }
    throw;
  }
  return std::move(*result);
}

/// Runs work(RunOptions) without the GIL, on up to `threads` threads as in run_interruptible().
///
/// `multiply_adds` estimates the work. A computation of less than about a millisecond runs
/// serially on the calling thread, because starting threads would take longer than they save.
template <class Work>
auto run_computation(double multiply_adds, int threads, Work&& work) {
  constexpr double kInlineMax = 2e7;
  if (multiply_adds <= kInlineMax) {
    const nanobind::gil_scoped_release release;
    return work(RunOptions{.threads = 1});
  }
  return run_interruptible([&](const std::stop_token& stop) {
    return work(RunOptions{.threads = threads, .stop = stop});
  });
}

}  // namespace gradmill::python
