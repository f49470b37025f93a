// A unit of work that a job hands to its executor.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/blob.h"
#include "base/blob_loader.h"
#include "protocol/task.h"

namespace gradmill::job {

using gradmill::BlobLoader;

/// Lets an executor retry the items of a task that have a worker fault (protocol/worker_faults.h).
/// Both functions are pure.
struct ItemRetry {
  /// Returns a worker fault in a verified output, if it has one.
  std::function<std::optional<RowError>(std::string_view output)> find_fault{};
  /// Combines two outputs with faults. An item keeps a fault only if it has one in both.
  std::function<std::string(std::string_view earlier, std::string_view later)> merge{};
};

/// Running a task again gives the same output, so executors may retry and duplicate it.
struct Task {
  TaskKey key;
  TaskInput input{};
  std::uint64_t rows = 1;              ///< The task's size, for speed estimates and query rates.
  std::uint64_t output_bytes_max = 0;  ///< Bounds its output, each payload and its checkpoints.
  /// If set, completes a copy of `input` just before an attempt, for example with the rows of a
  /// batch. Called on any thread, without a lock, and possibly after the job has ended.
  std::function<void(TaskInput&, const BlobLoader&)> prepare{};
  /// If set, checks a node's final output and returns its defect, or an empty string if it is
  /// valid. Called like `prepare`.
  std::function<std::string(const TaskResult&)> verify{};
  ItemRetry items{};  ///< Set if the task runs items in worker processes.
  /// If set, the URL to which the executor writes the task's payload, which the job then never
  /// sees.
  std::string destination{};
};

/// The most payloads of a stage.
inline constexpr std::size_t kPayloadsMax = 1'000'000;

using TaskPtr = std::shared_ptr<const Task>;

/// Checks a kDone or kYielded result from a node, and returns its defect or an empty string. The
/// timings must be plausible, a checkpoint must be intact and belong to a resumable task, and an
/// output must pass Task::verify. Sets the digest of a checkpoint. Thread-safe.
[[nodiscard]] std::string check_result(const Task& task, TaskState state, TaskResult& result);

}  // namespace gradmill::job
