// Merges the answers of a round of a fit, in the executor or as a task.
#pragma once

#include "job/stage.h"
#include "job/task.h"
#include "ml/ensemble/fit_in_rounds.h"

namespace gradmill::job {

inline constexpr const char* kMergeStage = "merge";

/// The arguments of one call of ml::FitInRounds::merge(), or of its ml::RoundSlicing.
struct RoundMerge {
  ml::LearnerPtr learner;
  ml::Slice slice;
  double seconds = 0;
  std::vector<Blob> state{};
  std::vector<Blob> answers{};  ///< By shard.

  /// Merges here. `load` provides the blobs that have no bytes.
  [[nodiscard]] ml::RoundState run(const BlobLoader& load) const;

  /// Returns the task that merges on a node. All blobs need digests.
  [[nodiscard]] Task task(TaskKey key) const;

  /// Decodes the verified result of that task. The blobs of the state may have no bytes.
  [[nodiscard]] ml::RoundState state_after(const TaskResult& result, const BlobLoader& load) const;
};

/// The Stage of RoundMerge::task().
[[nodiscard]] std::string run_merge(const StageInput& input);
/// Like run_merge(), with `learner` in place of the task's, unless it is null.
[[nodiscard]] std::string run_merge_of(ml::LearnerPtr learner, const StageInput& input);

}  // namespace gradmill::job
