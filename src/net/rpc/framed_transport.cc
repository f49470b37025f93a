#include "net/rpc/framed_transport.h"

#include <algorithm>
#include <cstddef>
#include <cstring>
#include <string_view>
#include <utility>

#include <arpa/inet.h>

#include "net/rpc/protocol.h"
#include "net/rpc/tls_stream.h"

namespace gradmill::rpc {
namespace {

using apache::thrift::transport::TTransportException;

constexpr std::uint32_t kHeaderBytes = 4;

[[noreturn]] void throw_corrupt_frame(const char* why) {
  throw TTransportException(TTransportException::CORRUPTED_DATA, why);
}

/// Throws UnexpectedProtocol if an invalid frame header is recognisable as HTTP, SSH or TLS.
void detect_other_protocol(std::string_view first_bytes) {
  // HTTP servers may respond to a request without a version with bare HTML, as in HTTP/0.9.
  if (first_bytes == "HTTP" || first_bytes.front() == '<') {
    throw UnexpectedProtocol("is an HTTP server; use the RPC port, not the web UI's port");
  }
  if (first_bytes == "SSH-") {
    throw UnexpectedProtocol("is an SSH server");
  }
  // This is the start of a TLS alert record.
  if (first_bytes.starts_with("\x15\x03")) {
    throw UnexpectedProtocol(
        "requires TLS; pass --tls-cert, --tls-key and --tls-ca, or use a token with gradmill login "
        "or gradmill join");
  }
}

/// Responds to a TLS ClientHello on a plaintext port with an alert, so that the client can report
/// the mismatch.
void reject_tls_client_hello(std::string_view first_bytes, Socket& socket) {
  if (first_bytes.starts_with("\x16\x03")) {
    const auto record = encode_alert(TlsAlert::kNoTls);
    socket.write(record.data(), record.size());
  }
}

/// Returns a predicate that detects a large transfer that is too slow while its memory is needed.
///
/// If other callers are waiting, the transfer must be on course to meet its unextended deadline.
/// If only the same caller is waiting, it need only average kBytesPerSecondMin, because that
/// caller's next message would use the same slow network and be aborted too.
std::function<bool()> slow_transfer_condition(const Socket& socket,
                                              const ByteShare& reservation,
                                              std::uint64_t bytes) {
  return [&socket,
          &reservation,
          bytes,
          moved_before = socket.bytes_transferred(),
          extension_before = socket.deadline_extension(),
          start = Socket::Clock::now() + kSlowTransferGracePeriod] {
    const std::chrono::duration<double> late = Socket::Clock::now() - start;
    if (late.count() <= 0 || !reservation.is_wanted()) {
      return false;
    }
    const auto moved = static_cast<double>(socket.bytes_transferred() - moved_before);
    if (!reservation.is_wanted_by_others()) {
      return moved < static_cast<double>(kBytesPerSecondMin) * late.count();
    }
    const std::chrono::duration<double> time =
        socket.deadline() - (socket.deadline_extension() - extension_before) - start;
    return moved * time.count() < static_cast<double>(bytes) * late.count();
  };
}

/// Returns the key "peer/method" by which the memory budget is shared fairly. The peer is the
/// certificate name, or the IP address without TLS. In a Thrift message, the method name follows a
/// 4-byte version and a 4-byte length.
std::string caller_of(const Socket& socket, std::string_view message) {
  constexpr std::size_t kMethodAt = 8;
  const std::string origin = socket.getOrigin();
  const std::string name = socket.peer().value_or(PeerIdentity{}).name;
  const std::string_view method =
      message.substr(kMethodAt, static_cast<unsigned char>(message[kMethodAt - 1]));
  return (name.empty() ? origin.substr(0, origin.rfind(':')) : name) + '/' + std::string(method);
}

}  // namespace

FramedTransport::FramedTransport(std::shared_ptr<Socket> socket,
                                 std::optional<ConnectionLimits> limits,
                                 std::shared_ptr<ByteBudget> budget)
    : TFramedTransport(socket, DEFAULT_BUFFER_SIZE, kRetainedBufferBytesMax, make_configuration()),
      socket_(std::move(socket)),
      limits_(std::move(limits)),
      reservation_(std::move(budget)),
      frame_expected_(limits_.has_value()) {
  clear_read_buffer();
}

bool FramedTransport::readFrame() {
  if (!std::exchange(frame_expected_, false)) {
    throw_corrupt_frame("a message runs past its frame");
  }
  reservation_.release();  // The previous message is no longer needed.
  if (limits_) {
    await_frame();
  }
  std::uint32_t length_on_wire = 0;
  auto* const header = reinterpret_cast<std::uint8_t*>(&length_on_wire);
  if (!socket_->await_input() || !read_all(header, 1)) {
    return false;
  }
  if (limits_) {
    const auto now = Socket::Clock::now();
    socket_->set_adaptive_deadline(now + limits_->frame, limits_->abort.get());
    if (!first_frame_) {
      limits_->idle_tracker->mark_idle(now + kEvictionGracePeriod);
    }
  }
  if (!read_all(header + 1, kHeaderBytes - 1)) {
    throw_corrupt_frame("the stream ends inside a frame");
  }
  const std::uint32_t length = ntohl(length_on_wire);
  if (length == 0 || length > static_cast<std::uint32_t>(kFrameBytesMax)) {
    const std::string_view first_bytes(reinterpret_cast<const char*>(header), kHeaderBytes);
    if (limits_) {
      reject_tls_client_hello(first_bytes, *socket_);
    } else {
      detect_other_protocol(first_bytes);
    }
    throw_corrupt_frame("invalid frame length");
  }
  read_body(length);
  if (limits_ && !limits_->idle_tracker->mark_busy()) {
    throw TTransportException(TTransportException::INTERRUPTED,
                              "evicted to admit a new connection");
  }
  first_frame_ = false;
  setReadBuffer(rBuf_.get(), length);
  updateKnownMessageSize(static_cast<long>(length));
  return true;
}

void FramedTransport::await_frame() {
  if (limits_->drain->triggered()) {
    throw TTransportException(TTransportException::INTERRUPTED, "the server is shutting down");
  }
  // The first request must arrive promptly. The longer idle timeout applies only after that.
  const auto now = Socket::Clock::now();
  socket_->set_deadline(now + (first_frame_ ? limits_->frame : limits_->idle),
                        limits_->drain.get());
  if (!first_frame_) {
    limits_->idle_tracker->mark_idle(now);
  }
}

// A large frame is allocated only after its first 64 KiB have arrived, so that a peer cannot
// consume memory merely by declaring a length.
void FramedTransport::read_body(std::uint32_t length) {
  const std::uint32_t first = std::min(length, kRetainedBufferBytesMax);
  if (first > rBufSize_) {
    rBufSize_ = 0;
    rBuf_.reset(new std::uint8_t[first]);
    rBufSize_ = first;
  }
  bool is_complete = read_all(rBuf_.get(), first);
  // Save the method name: even a small request may need a reservation for a large response.
  std::memcpy(message_prefix_.data(),
              rBuf_.get(),
              is_complete ? std::min<std::size_t>(first, message_prefix_.size()) : 0);
  if (is_complete && length > first) {
    try {
      reserve_memory(length);
    } catch (const MessageBudgetExhausted&) {
      if (limits_) {
        discard_request(length - first);
      }
      throw;
    }
    decltype(rBuf_) larger(new std::uint8_t[length]);
    std::memcpy(larger.get(), rBuf_.get(), first);
    rBuf_.swap(larger);
    rBufSize_ = length;
    const ScopedAbortCondition abort_condition(
        *socket_, slow_transfer_condition(*socket_, reservation_, length - first));
    is_complete = read_all(rBuf_.get() + first, length - first);
  }
  if (!is_complete) {
    throw_corrupt_frame("the stream ends inside a frame");
  }
}

void FramedTransport::reserve_memory(std::uint32_t bytes) {
  // On the client side, the budget is shared fairly between servers.
  reservation_.set_caller(
      limits_ ? caller_of(*socket_, {message_prefix_.data(), message_prefix_.size()})
              : socket_->getOrigin());
  if (!reservation_.take(2 * std::uint64_t{bytes}, socket_->deadline())) {
    throw MessageBudgetExhausted();
  }
}

void FramedTransport::discard_request(std::uint32_t bytes) {
  socket_->set_adaptive_deadline(Socket::Clock::now() + limits_->frame, limits_->drain.get());
  while (bytes > 0) {
    const std::uint32_t chunk = std::min(bytes, rBufSize_);
    if (!read_all(rBuf_.get(), chunk)) {
      throw MessageBudgetExhausted();
    }
    bytes -= chunk;
  }
  throw RequestDiscarded();
}

bool FramedTransport::read_all(std::uint8_t* buffer, std::uint32_t bytes) {
  while (bytes > 0) {
    const std::uint32_t got = socket_->read(buffer, bytes);
    if (got == 0) {
      return false;
    }
    buffer += got;
    bytes -= got;
  }
  return true;
}

std::uint32_t FramedTransport::readEnd() {
  if (rBase_ != rBound_) {
    throw_corrupt_frame("a frame is longer than its message");
  }
  frame_expected_ = limits_.has_value();
  const std::uint32_t bytes = TFramedTransport::readEnd();
  clear_read_buffer();
  // Otherwise Thrift would apply the per-message limit to the sum of all messages between flushes.
  resetConsumedMessageSize();
  if (!limits_) {
    reservation_.release();  // The decoded response now belongs to the caller.
  }
  return bytes;
}

void FramedTransport::writeSlow(const std::uint8_t* buffer, std::uint32_t bytes) {
  constexpr std::uint32_t kCapacityMax = kHeaderBytes + static_cast<std::uint32_t>(kFrameBytesMax);
  const auto have = static_cast<std::uint32_t>(wBase_ - wBuf_.get());
  if (bytes > kCapacityMax - have) {
    drop_unsent();
    throw MessageTooLarge();
  }
  // The buffer grows only here, so capping its capacity also enforces the frame size limit.
  const std::uint32_t capacity = std::min(std::max(2 * wBufSize_, have + bytes), kCapacityMax);
  if (capacity > kRetainedBufferBytesMax) {
    if (limits_) {
      socket_->set_deadline(Socket::Clock::now() + limits_->frame, limits_->abort.get());
    }
    reserve_memory(capacity - (wBufSize_ > kRetainedBufferBytesMax ? wBufSize_ : 0));
  }
  decltype(wBuf_) larger(new std::uint8_t[capacity]);
  std::memcpy(larger.get(), wBuf_.get(), have);
  std::memcpy(larger.get() + have, buffer, bytes);
  wBuf_.swap(larger);
  wBufSize_ = capacity;
  setWriteBuffer(wBuf_.get(), capacity);
  wBase_ += have + bytes;
}

void FramedTransport::flush() {
  if (limits_) {
    const auto now = Socket::Clock::now();
    socket_->set_adaptive_deadline(now + limits_->frame, limits_->abort.get());
    // Mark the connection idle before sending, because the peer may receive the response well
    // before this thread is scheduled again.
    const bool is_small = wBase_ - wBuf_.get() <= std::ptrdiff_t{kRetainedBufferBytesMax};
    limits_->idle_tracker->mark_idle(is_small ? now : now + kEvictionGracePeriod);
  } else {
    frame_expected_ = true;
  }
  const std::ptrdiff_t bytes = wBase_ - wBuf_.get();
  std::optional<ScopedAbortCondition> abort_condition;
  if (bytes > std::ptrdiff_t{kRetainedBufferBytesMax}) {
    abort_condition.emplace(
        *socket_,
        slow_transfer_condition(*socket_, reservation_, static_cast<std::uint64_t>(bytes)));
  }
  TFramedTransport::flush();
}

void FramedTransport::close() {
  drop_unsent();
  socket_->close();
}

void FramedTransport::drop_unsent() { wBase_ = wBuf_.get() + kHeaderBytes; }

}  // namespace gradmill::rpc
