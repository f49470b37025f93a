// Thrift's framed transport, extended with deadlines and memory limits.
#pragma once

#include <array>
#include <chrono>
#include <memory>
#include <optional>
#include <string>

#include <thrift/transport/TBufferTransports.h>

#include "base/byte_budget.h"
#include "net/rpc/idle_tracker.h"
#include "net/rpc/interrupt.h"
#include "net/rpc/limits.h"
#include "net/rpc/socket.h"

namespace gradmill::rpc {

/// Thrown when an outgoing message exceeds kFrameBytesMax. No part of the message has been sent.
class MessageTooLarge : public apache::thrift::transport::TTransportException {
 public:
  MessageTooLarge()
      : TTransportException(BAD_ARGS,
                            "a message is larger than " + std::to_string(kFrameBytesMax) +
                                " bytes and was not sent") {}
};

/// Thrown when memory for a large message cannot be reserved before the deadline.
class MessageBudgetExhausted : public apache::thrift::transport::TTransportException {
 public:
  MessageBudgetExhausted()
      : TTransportException(TIMED_OUT,
                            "memory budget for large messages is exhausted; try again later") {}
};

/// Thrown when a server has read and discarded a request for lack of memory. The client is now
/// waiting for a response, so the server can still report the error.
class RequestDiscarded final : public MessageBudgetExhausted {};

/// Thrown when the server responds in another protocol, such as HTTP. what() names the protocol.
class UnexpectedProtocol : public apache::thrift::transport::TTransportException {
 public:
  explicit UnexpectedProtocol(const std::string& description)
      : TTransportException(CORRUPTED_DATA, description) {}
};

/// The timeouts, shutdown signals and idle state of one server-side connection.
struct ConnectionLimits {
  /// The maximum wait for the first byte of the next request.
  std::chrono::milliseconds idle = kIdleTimeout;
  /// The time allowed for receiving a frame once it has started, or for sending a frame.
  std::chrono::milliseconds frame = kFrameDeadline;
  /// Triggered when graceful shutdown begins. Interrupts the wait for a new request.
  std::shared_ptr<Interrupt> drain;
  /// Triggered when the shutdown grace period expires. Interrupts transfers in progress.
  std::shared_ptr<Interrupt> abort;
  /// Tracks how long the connection has been idle, so that the server can choose one to evict.
  std::shared_ptr<IdleTracker> idle_tracker = std::make_shared<IdleTracker>();
};

/// A transport that carries exactly one message per frame of at most kFrameBytesMax bytes.
///
/// A message that does not fill its frame exactly, or an unsolicited response, raises
/// TTransportException(CORRUPTED_DATA). A large message reserves twice its size from the memory
/// budget, to cover its decoded form, or raises MessageBudgetExhausted. Not thread-safe.
class FramedTransport final : public apache::thrift::transport::TFramedTransport {
 public:
  /// Creates a server-side transport if `limits` is set, and a client-side transport otherwise. A
  /// client sets the socket's deadline itself and may read one frame per frame that it flushes.
  ///
  /// A null `budget` means unlimited memory. Servers share the budget per peer and method, so that
  /// a client's queued predictions block neither other clients nor its own uploads.
  FramedTransport(std::shared_ptr<Socket> socket,
                  std::optional<ConnectionLimits> limits,
                  std::shared_ptr<ByteBudget> budget = nullptr);

  void flush() override;
  std::uint32_t readEnd() override;
  /// Closes the socket and discards unflushed data. The base class would send a partial message.
  void close() override;

 protected:
  bool readFrame() override;
  void writeSlow(const std::uint8_t* buffer, std::uint32_t bytes) override;

 private:
  // Reads exactly `bytes` bytes. Returns false if the stream ends first.
  bool read_all(std::uint8_t* buffer, std::uint32_t bytes);
  void await_frame();
  void read_body(std::uint32_t length);
  void reserve_memory(std::uint32_t bytes);
  [[noreturn]] void discard_request(std::uint32_t bytes);
  void drop_unsent();
  // Empties the read buffer. The pointer must not be null, because Thrift does arithmetic on it
  // before checking the size.
  void clear_read_buffer() { setReadBuffer(&empty_buffer_, 0); }

  std::shared_ptr<Socket> socket_;
  std::optional<ConnectionLimits> limits_;
  ByteShare reservation_;  // Memory reserved for the current request and response.
  std::array<char, 48>
      message_prefix_{};           // The first bytes of the last message, with its method name.
  bool frame_expected_;            // Whether a new frame may be read.
  std::uint8_t empty_buffer_ = 0;  // Provides a non-null address for the empty read buffer.
  bool first_frame_ = true;        // True until a complete frame has been received.
};

}  // namespace gradmill::rpc
