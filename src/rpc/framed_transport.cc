#include "rpc/framed_transport.h"

#include <algorithm>
#include <cstddef>
#include <cstring>
#include <string_view>
#include <utility>

#include <arpa/inet.h>

#include "rpc/protocol.h"
#include "rpc/tls_stream.h"

namespace gradmill::rpc {
namespace {

using apache::thrift::transport::TTransportException;

constexpr std::uint32_t kHeaderBytes = 4;

[[noreturn]] void refuse(const char* why) {
  throw TTransportException(TTransportException::CORRUPTED_DATA, why);
}

/// Throws OtherProtocol if a server is known by the first bytes that it sent, which are no length.
void name_server(std::string_view first_bytes) {
  // Also without a head, as to a request that names no version.
  if (first_bytes == "HTTP" || first_bytes.front() == '<') {
    throw OtherProtocol("is an HTTP server");
  }
  if (first_bytes == "SSH-") {
    throw OtherProtocol("is an SSH server");
  }
  // An alert.
  if (first_bytes.starts_with("\x15\x03")) {
    throw OtherProtocol("wants TLS; give --tls-cert, --tls-key and --tls-ca");
  }
}

/// Tells a client what is wrong that greets a server without TLS by a ClientHello.
void answer_greeting(std::string_view first_bytes, Socket& socket) {
  if (first_bytes.starts_with("\x16\x03")) {
    const auto record = record_of(TlsAlert::kNoTls);
    socket.write(record.data(), record.size());
  }
}

/// While others wait for the room that a large message holds, its peer has to keep the pace at
/// which it would be moved without earning time: what was announced and does not come gives way to
/// what is there. For its own caller it gives way only if its mean pace is below the least: his
/// next message would come by the same network, and be cut in turn.
std::function<bool()> falls_behind(const Socket& socket,
                                   const ByteShare& room,
                                   std::uint64_t bytes) {
  return [&socket,
          &room,
          bytes,
          moved_before = socket.bytes_moved(),
          earned_before = socket.time_earned(),
          start = Socket::Clock::now() + kRoomPatience] {
    const std::chrono::duration<double> late = Socket::Clock::now() - start;
    if (late.count() <= 0 || !room.is_wanted()) {
      return false;
    }
    const auto moved = static_cast<double>(socket.bytes_moved() - moved_before);
    if (!room.is_wanted_by_others()) {
      return moved < static_cast<double>(kBytesPerSecondMin) * late.count();
    }
    const std::chrono::duration<double> time =
        socket.deadline() - (socket.time_earned() - earned_before) - start;
    return moved * time.count() < static_cast<double>(bytes) * late.count();
  };
}

/// The peer's name, or else its host, and the method that the first bytes of a message name: behind
/// the version of the protocol they have its length and its letters.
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
                                 std::optional<FrameBounds> bounds,
                                 std::shared_ptr<ByteBudget> budget)
    : TFramedTransport(socket, DEFAULT_BUFFER_SIZE, kKeptBufferBytesMax, make_configuration()),
      socket_(std::move(socket)),
      bounds_(std::move(bounds)),
      room_(std::move(budget)),
      frame_due_(bounds_.has_value()) {
  read_nothing();
}

bool FramedTransport::readFrame() {
  if (!std::exchange(frame_due_, false)) {
    refuse("a message runs past its frame");
  }
  room_.give_back();  // The last call is done with.
  if (bounds_) {
    await_frame();
  }
  std::uint32_t length_on_wire = 0;
  auto* const header = reinterpret_cast<std::uint8_t*>(&length_on_wire);
  if (!read_all(header, 1)) {
    return false;
  }
  if (bounds_) {
    const auto now = Socket::Clock::now();
    socket_->bound_by_pace(now + bounds_->frame, bounds_->abort.get());
    if (!first_frame_) {
      bounds_->idleness->begin(now + kMessagePatience);
    }
  }
  if (!read_all(header + 1, kHeaderBytes - 1)) {
    refuse("the stream ends inside a frame");
  }
  const std::uint32_t length = ntohl(length_on_wire);
  if (length == 0 || length > static_cast<std::uint32_t>(kFrameBytesMax)) {
    const std::string_view first_bytes(reinterpret_cast<const char*>(header), kHeaderBytes);
    if (bounds_) {
      answer_greeting(first_bytes, *socket_);
    } else {
      name_server(first_bytes);
    }
    refuse("a frame has no acceptable length");
  }
  read_body(length);
  if (bounds_ && !bounds_->idleness->end()) {
    throw TTransportException(TTransportException::INTERRUPTED, "gave way to another connection");
  }
  first_frame_ = false;
  setReadBuffer(rBuf_.get(), length);
  updateKnownMessageSize(static_cast<long>(length));
  return true;
}

void FramedTransport::await_frame() {
  if (bounds_->drain->triggered()) {
    throw TTransportException(TTransportException::INTERRUPTED, "the server stops");
  }
  // Who connects has something to say: only connections that did may be idle for long.
  const auto now = Socket::Clock::now();
  socket_->bound(now + (first_frame_ ? bounds_->frame : bounds_->idle), bounds_->drain.get());
  if (!first_frame_) {
    bounds_->idleness->begin(now);
  }
}

// What is announced costs memory only once a first part of it has come.
void FramedTransport::read_body(std::uint32_t length) {
  const std::uint32_t first = std::min(length, kKeptBufferBytesMax);
  if (first > rBufSize_) {
    rBufSize_ = 0;
    rBuf_.reset(new std::uint8_t[first]);
    rBufSize_ = first;
  }
  bool is_whole = read_all(rBuf_.get(), first);
  // Kept for the answer, which may be large where the call is not.
  std::memcpy(
      start_.data(), rBuf_.get(), is_whole ? std::min<std::size_t>(first, start_.size()) : 0);
  if (is_whole && length > first) {
    try {
      take_room(length);
    } catch (const NoRoomForMessage&) {
      if (bounds_) {
        skip_call(length - first);
      }
      throw;
    }
    boost::scoped_array<std::uint8_t> larger(new std::uint8_t[length]);
    std::memcpy(larger.get(), rBuf_.get(), first);
    rBuf_.swap(larger);
    rBufSize_ = length;
    const GivingWay pace(*socket_, falls_behind(*socket_, room_, length - first));
    is_whole = read_all(rBuf_.get() + first, length - first);
  }
  if (!is_whole) {
    refuse("the stream ends inside a frame");
  }
}

void FramedTransport::take_room(std::uint32_t bytes) {
  // A client shares his room by the servers that he calls.
  room_.set_caller(bounds_ ? caller_of(*socket_, {start_.data(), start_.size()})
                           : socket_->getOrigin());
  if (!room_.take(2 * std::uint64_t{bytes}, socket_->deadline())) {
    throw NoRoomForMessage();
  }
}

void FramedTransport::skip_call(std::uint32_t bytes) {
  socket_->bound_by_pace(Socket::Clock::now() + bounds_->frame, bounds_->drain.get());
  while (bytes > 0) {
    const std::uint32_t piece = std::min(bytes, rBufSize_);
    if (!read_all(rBuf_.get(), piece)) {
      throw NoRoomForMessage();
    }
    bytes -= piece;
  }
  throw CallSkipped();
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
    refuse("a frame is longer than its message");
  }
  frame_due_ = bounds_.has_value();
  const std::uint32_t bytes = TFramedTransport::readEnd();
  read_nothing();
  // Thrift would count the bytes of all messages up to the next flush against the limit of one.
  resetConsumedMessageSize();
  if (!bounds_) {
    room_.give_back();  // What became of the message is the caller's.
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
  // Growing is what brings us here, so a buffer never holds more than one frame may.
  const std::uint32_t capacity = std::min(std::max(2 * wBufSize_, have + bytes), kCapacityMax);
  if (capacity > kKeptBufferBytesMax) {
    if (bounds_) {
      socket_->bound(Socket::Clock::now() + bounds_->frame, bounds_->abort.get());
    }
    take_room(capacity - (wBufSize_ > kKeptBufferBytesMax ? wBufSize_ : 0));
  }
  boost::scoped_array<std::uint8_t> larger(new std::uint8_t[capacity]);
  std::memcpy(larger.get(), wBuf_.get(), have);
  std::memcpy(larger.get() + have, buffer, bytes);
  wBuf_.swap(larger);
  wBufSize_ = capacity;
  setWriteBuffer(wBuf_.get(), capacity);
  wBase_ += have + bytes;
}

void FramedTransport::flush() {
  if (bounds_) {
    const auto now = Socket::Clock::now();
    socket_->bound_by_pace(now + bounds_->frame, bounds_->abort.get());
    // From the moment that the peer has the answer, and not when this thread gets to run again.
    const bool is_small = wBase_ - wBuf_.get() <= std::ptrdiff_t{kKeptBufferBytesMax};
    bounds_->idleness->begin(is_small ? now : now + kMessagePatience);
  } else {
    frame_due_ = true;
  }
  const std::ptrdiff_t bytes = wBase_ - wBuf_.get();
  std::optional<GivingWay> pace;
  if (bytes > std::ptrdiff_t{kKeptBufferBytesMax}) {
    pace.emplace(*socket_, falls_behind(*socket_, room_, static_cast<std::uint64_t>(bytes)));
  }
  TFramedTransport::flush();
}

void FramedTransport::close() {
  drop_unsent();
  socket_->close();
}

void FramedTransport::drop_unsent() { wBase_ = wBuf_.get() + kHeaderBytes; }

}  // namespace gradmill::rpc
