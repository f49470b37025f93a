// Gets the inputs of an attempt to its node, and its payloads away from there.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <stdexcept>
#include <string>
#include <vector>

#include "coordinator/service/task_run.h"

namespace gradmill::coordinator {

/// Ends an attempt early.
struct AttemptError : std::runtime_error {
  AttemptError(AttemptStatus cause, const std::string& message)
      : std::runtime_error(message), status(cause) {}

  AttemptStatus status;
};

/// Runs `read`, and throws its errors as an AttemptError that does not blame the node.
void read_input(const std::function<void()>& read);

/// Returns whether a node that can reach the cluster's store should get an input from there.
[[nodiscard]] bool is_read_from_store(const Blob& input);

/// Lets the node use an object store where it can, and otherwise relays the bytes over the link.
/// Methods throw AttemptError and the errors of the link. Not thread-safe.
class TaskTransfers {
 public:
  /// The arguments must outlive this object.
  TaskTransfers(NodeLink& link,
                const StartAttempt& attempt,
                UploadTracker& uploads,
                const AttemptHooks& hooks);

  /// Returns whether send() will try to have the node download this input.
  [[nodiscard]] bool is_direct(const Blob& input) const;
  /// See TaskRequest::stores_payloads.
  [[nodiscard]] bool stores_payloads() const;

  [[nodiscard]] Blob with_bytes(Blob input) const;

  /// Provides the inputs that the node lacked when UploadTracker::sequence() was `since`.
  void send(const std::vector<Blob>& inputs, std::uint64_t since);

  /// Gives each payload either its bytes or the pin of its object. A payload that has a
  /// job::Task::destination is written there and removed.
  void collect(std::vector<Payload>& payloads);

  /// Cancels the attempt on the node if the scheduler has cancelled it.
  void throw_if_cancelled();

 private:
  /// Returns why the transfer failed, or an empty string.
  [[nodiscard]] std::string transfer(bool is_upload, std::vector<PresignedBlob> blobs);
  void send_directly(const std::vector<Blob>& inputs, DirectAccess& access);
  [[nodiscard]] std::optional<PresignedBlob> sign_read(const Blob& input) const;
  void relay_to_node(const Blob& input);
  void relay_from_node(Payload& payload);
  void store(std::span<Payload> payloads);
  void write_to_destination(Payload& payload);

  NodeLink& link_;
  const TaskId& id_;
  const std::string& destination_;
  UploadTracker& uploads_;
  const AttemptHooks& hooks_;
  // Whether the node is to try these services. Cleared after a failure.
  bool uses_store_ = false;
  bool uses_buckets_ = false;
};

}  // namespace gradmill::coordinator
