// The interface to the stages that come before fitting. They are implemented in src/pipeline.
#pragma once

#include <functional>
#include <map>
#include <stop_token>
#include <vector>

#include "job/durable.h"
#include "job/kind.h"

namespace gradmill::job {

/// Returns the key of the output that holds the result of a WorkflowStep's task.
[[nodiscard]] constexpr std::uint64_t output_key(TaskKey task) {
  return std::uint64_t{task.step} << 32U | task.index;
}

/// Durable results of a step's tasks, by their index in the step.
using TaskOutputs = std::map<std::uint32_t, BlobRef>;

/// What a job that reads raw data does next.
struct WorkflowStep {
  /// Becomes durable first. A successor ends the workflow. Its outputs need no digests.
  Commit commit;
  std::vector<Task> tasks{};  ///< The next step follows when the results of all are durable.
  std::uint64_t Summary::*counted = nullptr;  ///< If set, each finished task adds its rows to it.
  /// If set, a computation passes it each `results_per_call` further results, but not the last
  /// ones.
  std::function<void(const TaskOutputs&, const BlobLoader&)> on_results{};
  std::size_t results_per_call = 1;
  std::optional<Outcome> outcome{};
};

/// Its methods run in computations, so they are thread-safe and can be repeated. They throw
/// Error(kInvalidInput) for bad data, and Error(kCancelled) soon after a stop request.
class Preparer {
 public:
  virtual ~Preparer() = default;

  /// Derives the next step of a job from its outputs so far. The job has a
  /// SourcePlan or a PredictionPlan::source.
  [[nodiscard]] virtual WorkflowStep advance(const JobSpecification& specification,
                                             const DurableState& state,
                                             const BlobLoader& load,
                                             const std::stop_token& stop) = 0;

  /// Stores a blob ahead of its commit, and returns a pin that protects it until then.
  [[nodiscard]] virtual std::shared_ptr<void> store(const Blob& blob) = 0;
};

}  // namespace gradmill::job
