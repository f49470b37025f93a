// The coordinator's connection to a compute node.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include <wire/common_types.h>

#include "base/address.h"
#include "base/blob.h"
#include "base/error.h"
#include "protocol/fault_settings.h"
#include "protocol/prediction.h"
#include "protocol/task.h"

namespace gradmill::coordinator {

/// Cumulative traffic in bytes.
struct LinkBytes {
  std::uint64_t sent = 0;
  std::uint64_t received = 0;

  LinkBytes& operator+=(const LinkBytes& other) {
    sent += other.sent;
    received += other.received;
    return *this;
  }
};

/// The peer is not a compute node. The message says what it is.
class NoNode final : public Error {
 public:
  explicit NoNode(const std::string& what) : Error(ErrorCode::kUnreachable, what) {}
};

/// A blob exceeds the node's limit, which the message names.
class BlobTooLarge final : public Error {
 public:
  explicit BlobTooLarge(const std::string& what) : Error(ErrorCode::kInvalidInput, what) {}
};

/// A connection that is opened on demand. Only interrupt() and bytes() are thread-safe.
///
/// Calls have a deadline of seconds. They throw the node's own errors, OutOfResources,
/// Error(kUnavailable) after interrupt(), or Error(kUnreachable). Of the last, only
/// ConnectionRefused and NoNode prove that the process is gone. Messages do not name the node.
class NodeLink {
 public:
  virtual ~NodeLink() = default;

  [[nodiscard]] virtual Heartbeat heartbeat() = 0;

  /// Starts an attempt and waits up to `wait` for its end. Idempotent. The weights and the
  /// checkpoint are each sent inline if they have bytes and are at most kInlineBytesMax long.
  [[nodiscard]] virtual TaskResponse run_task(const TaskRequest& request,
                                              std::chrono::milliseconds wait) = 0;
  /// Waits up to `wait` for an attempt to end. `yield` first asks it to end with a checkpoint.
  [[nodiscard]] virtual TaskResponse poll_task(const TaskId& task,
                                               bool yield,
                                               std::chrono::milliseconds wait) = 0;
  virtual void cancel_task(const TaskId& task) = 0;

  /// Uploads a blob with bytes, which may be an object_range().
  virtual void put_blob(const Blob& blob) = 0;
  /// Downloads a blob and verifies its digest.
  [[nodiscard]] virtual Blob get_blob(const BlobRef& blob) = 0;

  /// Starts or polls a transfer between the node and an object store, and waits up to `wait` for
  /// its end.
  [[nodiscard]] virtual TransferResponse transfer(const TransferRequest& request,
                                                  std::chrono::milliseconds wait) = 0;

  /// Predicts the concatenation of `parts`, which have one element type and width. Returns nullopt
  /// if the node lacks the model.
  [[nodiscard]] virtual std::optional<Predictions> predict(const Digest& model,
                                                           std::span<const RawRows> parts,
                                                           std::chrono::milliseconds deadline) = 0;
  /// Uploads a model file. Throws Error(kInvalidInput) if the node rejects it.
  virtual void put_model(const Blob& file) = 0;

  /// Sets or gets the injected faults. Both return nullopt if the node does not allow them.
  virtual std::optional<wire::FaultState> set_faults(const FaultSettings& faults) = 0;
  [[nodiscard]] virtual std::optional<wire::FaultState> faults() = 0;

  /// Makes the current call and all later ones fail at once.
  virtual void interrupt() = 0;
  /// Returns the link's traffic, across reconnections.
  [[nodiscard]] virtual LinkBytes bytes() const = 0;
};

/// Creates a link to the node at an address. Thread-safe.
using NodeLinkFactory = std::function<std::unique_ptr<NodeLink>(const Address&)>;

}  // namespace gradmill::coordinator
