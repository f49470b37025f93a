// Non-blocking byte streams, with or without TLS.
#pragma once

#include <cstdint>
#include <optional>

#include "base/descriptor.h"
#include "net/rpc/peer_identity.h"

namespace gradmill::rpc {

/// The result of one non-blocking read, write or handshake attempt.
struct StreamStep {
  enum class State {
    kDone,         ///< At least one byte was transferred, or the handshake completed.
    kNeedsInput,   ///< The operation would block. Retry when the descriptor is readable.
    kNeedsOutput,  ///< The operation would block. Retry when the descriptor is writable.
    kEnded,        ///< The peer closed or reset the connection.
    kFailed,       ///< The I/O attempt failed with a system error (an errno value).
  };
  State state = State::kDone;
  std::uint32_t bytes = 0;
  int error = 0;  ///< The errno value if the I/O attempt failed with a system error.
};

/// A byte stream over a connected socket. No method blocks. Implementations may throw
/// TTransportException for protocol errors, such as a failed TLS handshake. Not thread-safe.
class Stream {
 public:
  Stream() = default;
  Stream(const Stream&) = delete;
  Stream& operator=(const Stream&) = delete;
  virtual ~Stream() = default;

  /// Continues the TLS handshake, if any, without blocking. Call repeatedly until the result is
  /// kDone before the first read or write.
  virtual StreamStep handshake() = 0;
  virtual StreamStep read(std::uint8_t* buffer, std::uint32_t bytes) = 0;
  /// Writes up to `bytes` bytes. If the write would block, it must be retried with the same data.
  virtual StreamStep write(const std::uint8_t* buffer, std::uint32_t bytes) = 0;
  /// Returns whether the stream is open and has neither unread data nor a pending EOF.
  [[nodiscard]] virtual bool is_idle() const noexcept = 0;
  /// Returns whether the stream holds input that its descriptor no longer reports as readable.
  [[nodiscard]] virtual bool has_buffered_input() const noexcept = 0;
  virtual void close() noexcept = 0;

  /// Returns the socket's file descriptor, or a negative value after close().
  [[nodiscard]] virtual int fd() const noexcept = 0;
  /// Returns the identity from the peer's certificate, or nullopt if it presented none.
  [[nodiscard]] virtual std::optional<PeerIdentity> peer() const = 0;
};

/// An unencrypted TCP stream.
class PlainStream final : public Stream {
 public:
  explicit PlainStream(Descriptor fd) : fd_(std::move(fd)) {}

  StreamStep handshake() override { return {}; }
  StreamStep read(std::uint8_t* buffer, std::uint32_t bytes) override;
  StreamStep write(const std::uint8_t* buffer, std::uint32_t bytes) override;
  [[nodiscard]] bool is_idle() const noexcept override;
  [[nodiscard]] bool has_buffered_input() const noexcept override { return false; }
  void close() noexcept override { fd_.close(); }
  [[nodiscard]] int fd() const noexcept override { return fd_.get(); }
  [[nodiscard]] std::optional<PeerIdentity> peer() const override { return std::nullopt; }

 private:
  Descriptor fd_;
};

/// Converts `error`, the errno of a failed socket call, to a non-blocking I/O result. `waiting` is
/// the state to return for EAGAIN and EINTR: kNeedsInput for a read, kNeedsOutput for a write.
[[nodiscard]] StreamStep step_from_error(int error, StreamStep::State waiting) noexcept;

/// Returns whether the socket is open and has neither unread data nor a pending EOF.
[[nodiscard]] bool is_socket_idle(int fd) noexcept;

}  // namespace gradmill::rpc
