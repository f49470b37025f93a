// The interface to the stages that come before fitting. They are implemented in src/pipeline.
#pragma once

#include <functional>
#include <map>
#include <stop_token>
#include <vector>

#include "job/durable.h"
#include "job/kind.h"

namespace gradmill::job {

/// The outputs of a WorkflowStep's task. Payload n is the part kFirstPayloadPart + n.
enum OutputPart : std::uint32_t {
  kResultPart,
  kPayloadListPart,  ///< The encode_binary() of the payloads, if there are any.
  kFirstPayloadPart,
};

/// Returns the key of an output of a task. Its step must be below 2^16, and its index below 2^26.
[[nodiscard]] constexpr std::uint64_t output_key(TaskKey task, std::uint64_t part = kResultPart) {
  return std::uint64_t{task.step} << 46U | std::uint64_t{task.index} << 20U | part;
}

/// Returns the outputs of a task's result. Hashes the payloads that have no digests yet.
[[nodiscard]] std::map<std::uint64_t, Blob> outputs_of(TaskKey task, TaskResult result);

/// Durable results of a step's tasks, by their index in the step.
using TaskOutputs = std::map<std::uint32_t, BlobRef>;

/// What a job that reads raw data does next.
struct WorkflowStep {
  /// Becomes durable first. A successor ends the workflow. Its outputs need no digests.
  Commit commit;
  std::vector<Task> tasks{};  ///< The next step follows when the results of all are durable.
  std::uint64_t Summary::* counted = nullptr;  ///< If set, each finished task adds its rows to it.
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
