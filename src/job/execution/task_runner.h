// Computes tasks, both on compute nodes and in process.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <stop_token>
#include <string_view>

#include "ml/ensemble/fit_in_rounds.h"
#include "ml/ensemble/fit_progress.h"
#include "ml/training/samples.h"
#include "ml/training/trainer.h"
#include "protocol/task.h"

namespace gradmill::model {
class Model;
}

namespace gradmill::job {

/// A shard in the memory layout that a task needs.
struct PreparedShard : ml::LearnerData {
  std::uint32_t features = 0;
  std::uint32_t classes = 0;       ///< The largest label plus one; 0 for regression.
  std::uint32_t targets = 0;       ///< Regression targets per row; 0 for classification.
  std::uint32_t cross_inputs = 0;  ///< Per row.
  std::shared_ptr<ml::ShardMemo> memo = std::make_shared<ml::ShardMemo>();
};

/// Training tasks with equal shards and equal keys can share the result of prepare_shard().
[[nodiscard]] std::string prepared_shard_key(const TaskInput& input);

/// Decodes a shard for a fit or a round, whose attachments must have bytes. Throws
/// Error(kInvalidInput) if it is malformed.
[[nodiscard]] std::shared_ptr<const PreparedShard> prepare_shard(const Blob& shard,
                                                                 const TaskInput& input);

/// Provides a task's decoded inputs, usually from a cache. The runner calls only what it needs.
struct TaskResources {
  std::function<std::shared_ptr<const PreparedShard>()> shard;  ///< Of TaskInput::shard.
  std::function<std::shared_ptr<const model::Model>()> model;   ///< Of TaskInput::weights.
};

/// Controls a running task; see ml::FitControl. Only resumable tasks yield and report progress.
struct TaskControl {
  std::stop_token stop{};
  std::stop_token yield{};
  std::function<void(const ml::FitProgress&)> on_progress{};
  bool wants_partial_result = false;
};

struct RunResult {
  TaskState state = TaskState::kDone;  ///< kDone, kYielded, kDiverged or kCancelled.
  /// Has no timings, which the caller measures. The output of a cancelled fit is its best epoch so
  /// far, if it has one.
  TaskResult result{};
};

/// Runs one task at a time and reuses its buffers. Not thread-safe: use one per slot.
class TaskRunner {
 public:
  explicit TaskRunner(int threads) : threads_(threads), trainer_(threads) {}

  /// Runs a task. Its blobs, except a model file and the shard, must have bytes. Throws
  /// Error(kInvalidInput) if the inputs are inconsistent, and propagates errors from `resources`.
  [[nodiscard]] RunResult run(TaskKey key,
                              const TaskInput& input,
                              const TaskResources& resources,
                              const TaskControl& control);

 private:
  int threads_;
  ml::Trainer trainer_;
};

}  // namespace gradmill::job
