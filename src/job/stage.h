// Stages: named pure functions from blobs to a blob, which run as tasks on any node.
#pragma once

#include <functional>
#include <span>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/task.h"

namespace gradmill::job {

/// The arguments of a stage.
struct StageInput {
  std::string_view request;
  std::span<const Blob> attachments;  ///< All have bytes.
  int threads = 1;                    ///< Must not affect the output.
  std::stop_token stop{};
  /// Adds a payload to the task's result.
  std::function<void(Payload)> emit = [](const Payload& /*unwanted*/) {};
};

/// Bounds the output of a stage, and each of its payloads.
inline constexpr std::uint64_t kStageOutputBytesMax = std::uint64_t{4} << 30U;

/// Returns the output of a task. It may throw Error(kCancelled) after a stop request. A cluster
/// blames any other exception on the node, so a stage reports bad data in its output.
using Stage = std::string (*)(const StageInput& input);

/// Makes a stage available in this process. Thread-safe and idempotent.
void register_stage(const std::string& name, Stage stage);

/// Returns the names of the stages that this process can run, in ascending order. Thread-safe.
[[nodiscard]] std::vector<std::string> stage_names();

/// Returns the input of a task that runs the stage `name`. On a cluster, the attachments need
/// digests.
[[nodiscard]] TaskInput stage_input(std::string name,
                                    std::string request,
                                    std::vector<Blob> attachments);

/// Runs the stage of a task whose blobs have bytes. Throws Error(kInvalidInput) if it is unknown.
[[nodiscard]] TaskResult run_stage(const TaskInput& input,
                                   int threads,
                                   const std::stop_token& stop);

}  // namespace gradmill::job
