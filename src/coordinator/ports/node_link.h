// The coordinator's way to one node.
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
#include "coordinator/core/nodes/node_registry.h"
#include "coordinator/core/offer.h"
#include "protocol/fault_settings.h"
#include "protocol/prediction.h"
#include "protocol/task.h"

namespace gradmill::coordinator {

/// What went over a link, in bytes; both only rise.
struct LinkBytes {
  std::uint64_t sent = 0;
  std::uint64_t received = 0;

  LinkBytes& operator+=(const LinkBytes& other) {
    sent += other.sent;
    received += other.received;
    return *this;
  }
};

/// What goes along with an offer.
struct Enclosure {
  bool weights = false;
  std::optional<RawRows> rows{};  ///< Those of a prediction task.
};

/// A kUnreachable since no node answered but something else; the message says what, as "is a
/// coordinator, not a compute node".
class NoNode final : public Error {
 public:
  explicit NoNode(const std::string& what) : Error(ErrorCode::kUnreachable, what) {}
};

/// A kInvalidInput since the node takes no blob of this size; the message names its limit.
class BlobTooLarge final : public Error {
 public:
  explicit BlobTooLarge(const std::string& what) : Error(ErrorCode::kInvalidInput, what) {}
};

/// One connection to one node, made when it is needed. Every call has a deadline of seconds and
/// throws Error: kUnreachable when the node does not answer as it should, kUnavailable after
/// interrupt(), OutOfResources for want of ours, others as the node says. The kUnreachable is a
/// ConnectionRefused if the node's host says that nobody listens there, and a NoNode if something
/// else does: then the process is gone, while any other one may also be a node that is slow or cut
/// off. Messages leave naming the node to whoever reports them. For one thread at a time, except
/// interrupt() and bytes().
class NodeLink {
 public:
  virtual ~NodeLink() = default;
  [[nodiscard]] virtual Heartbeat heartbeat(std::span<const std::string> live_jobs) = 0;
  /// Offers a task; the answer comes once it is decided, or after `wait` with kRunning.
  [[nodiscard]] virtual TaskAnswer run_task(const TaskOffer& offer,
                                            const Enclosure& enclosed,
                                            std::chrono::milliseconds wait) = 0;
  [[nodiscard]] virtual TaskAnswer poll_task(const TaskId& task,
                                             std::chrono::milliseconds wait) = 0;
  virtual void cancel_task(const TaskId& task) = 0;
  virtual void put_blob(const Blob& blob) = 0;
  /// The blob, checked against its name.
  [[nodiscard]] virtual Blob get_blob(const BlobRef& blob) = 0;
  /// The classes of rows of one element type and width, part after part, by the model of this file;
  /// nothing if the node lacks it.
  [[nodiscard]] virtual std::optional<Predictions> predict(const Digest& model,
                                                           std::span<const RawRows> parts,
                                                           std::chrono::milliseconds deadline) = 0;
  /// Throws Error(kInvalidInput) if the node does not take this model.
  virtual void put_model(const Blob& file) = 0;
  /// Replaces the faults that the node injects into its work. Nothing, here and below: the node was
  /// not started for it.
  virtual std::optional<wire::FaultState> set_faults(const FaultSettings& faults) = 0;
  [[nodiscard]] virtual std::optional<wire::FaultState> faults() = 0;
  /// Makes the call in progress and all later ones fail at once. From any thread.
  virtual void interrupt() = 0;
  /// Of all connections that this link has made so far. From any thread.
  [[nodiscard]] virtual LinkBytes bytes() const = 0;
};

/// Makes links to the node at an address. Thread-safe.
using NodeLinkFactory = std::function<std::unique_ptr<NodeLink>(const Address&)>;

}  // namespace gradmill::coordinator
