// The transport interface for RPCs to the coordinator.
#pragma once

#include <chrono>
#include <functional>

namespace gradmill::wire {
class CoordinatorServiceIf;
}

namespace gradmill::client {

/// A lazily opened connection to one coordinator. Tests substitute a fake. Not thread-safe, except
/// for interrupt().
class CallChannel {
 public:
  using Call = std::function<void(wire::CoordinatorServiceIf&)>;

  virtual ~CallChannel() = default;
  /// Returns whether a handshake with the coordinator has ever succeeded on this channel.
  [[nodiscard]] virtual bool reached() const = 0;
  /// Invokes `call`, which makes at most one RPC and may be invoked again after a reconnect.
  ///
  /// Throws Error(kUnreachable) if no response arrives within `deadline`. Errors returned by the
  /// coordinator are thrown with their own code.
  virtual void call(std::chrono::milliseconds deadline, const Call& call) = 0;
  /// Returns whether the coordinator responds to a new connection within `deadline`. After a
  /// timeout, this distinguishes a slow coordinator from a dead one.
  [[nodiscard]] virtual bool is_alive(std::chrono::milliseconds deadline) = 0;
  /// Closes the connection, for example after an invalid response. The next call reconnects.
  virtual void drop() noexcept = 0;
  /// Makes the current call and all later calls fail immediately with kUnavailable. Thread-safe.
  virtual void interrupt() = 0;
};

}  // namespace gradmill::client
