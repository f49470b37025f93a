// Converts task messages to and from Thrift. Decoding throws Error(kInvalidInput) naming the field.
#pragma once

#include <wire/node_types.h>

#include "protocol/task.h"

namespace gradmill::wire {

[[nodiscard]] TaskId to_wire(const gradmill::TaskId& task);
[[nodiscard]] gradmill::TaskId task_from(const TaskId& task);

[[nodiscard]] EpochMetrics to_wire(const ml::EpochMetrics& point);
/// Throws Error(kInvalidInput) if a value is not finite.
[[nodiscard]] ml::EpochMetrics epoch_from(const EpochMetrics& point);

[[nodiscard]] TrainingLog to_wire(const ml::TrainingLog& log);
/// Sets the `training_log` of a message, unless `log` is empty.
template <class Message>
void set_training_log(Message& message, const ml::TrainingLog& log) {
  if (!log.losses.empty() || !log.epoch_seconds.empty()) {
    message.__set_training_log(to_wire(log));
  }
}

/// Inlines the weights and the checkpoint if they have at most kInlineBytesMax bytes in memory. The
/// caller sets the fence and the wait.
[[nodiscard]] RunTaskRequest to_wire(const TaskRequest& request);
/// Verifies the digests of inline blobs. The result owns its data. See rows_from() for `uploaded`.
[[nodiscard]] TaskRequest request_from(const RunTaskRequest& request, const Blob& uploaded = {});

/// Inlines an output of at most kInlineBytesMax bytes, and payloads that are_inline().
[[nodiscard]] TaskResponse to_wire(const gradmill::TaskResponse& response);
[[nodiscard]] gradmill::TaskResponse response_from(TaskResponse&& response);

/// The caller sets the fence and the wait.
[[nodiscard]] TransferRequest to_wire(const gradmill::TransferRequest& request);
[[nodiscard]] gradmill::TransferRequest transfer_from(const TransferRequest& request);

/// The caller sets the number of running tasks.
[[nodiscard]] HeartbeatResponse to_wire(const Heartbeat& beat);
[[nodiscard]] NodeUsage usage_from(const HeartbeatResponse& response);

}  // namespace gradmill::wire
