// A connected TCP socket with deadlines and cancellation.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <thrift/transport/TVirtualTransport.h>

#include "base/descriptor.h"
#include "net/rpc/interrupt.h"
#include "net/rpc/local_peer.h"
#include "net/rpc/peer_identity.h"
#include "net/rpc/spin_wait.h"
#include "net/rpc/stream.h"
#include "net/rpc/traffic.h"

namespace gradmill::rpc {

/// The lowest-level Thrift transport. It replaces TSocket, whose timeout restarts on every recv()
/// and so lets a peer hold a thread indefinitely by trickling bytes. Not thread-safe unless noted.
///
/// I/O throws TTransportException: TIMED_OUT after the deadline, INTERRUPTED on cancellation,
/// END_OF_FILE if the peer has closed the connection (read() returns 0 instead), and UNKNOWN for
/// other system errors. Exceptions from the underlying Stream propagate.
class Socket final : public apache::thrift::transport::TVirtualTransport<Socket> {
 public:
  using Clock = std::chrono::steady_clock;

  /// Takes ownership of `stream` and sets its TCP options. `origin` is the peer's "HOST:PORT". If
  /// `traffic` is not null, transferred bytes are added to its counters.
  Socket(std::unique_ptr<Stream> stream,
         std::string origin,
         std::shared_ptr<Traffic> traffic = nullptr);

  /// Makes await_input() busy-wait briefly before blocking, to reduce latency. `spin` is not owned;
  /// null disables busy-waiting.
  void set_spin_wait(SpinWait* spin) noexcept { spin_ = spin; }
  /// Sets an absolute deadline and a cancellation signal for all subsequent I/O. `interrupt` is not
  /// owned and may be null.
  void set_deadline(Clock::time_point deadline, const Interrupt* interrupt) noexcept;
  /// Sets a deadline that is extended by one second for every kBytesPerSecondMin bytes received or
  /// acknowledged. The remaining time never exceeds its initial value, so a stalled peer times out
  /// promptly. Use it only for transfers of bounded size.
  void set_adaptive_deadline(Clock::time_point deadline, const Interrupt* interrupt) noexcept;
  [[nodiscard]] Clock::time_point deadline() const noexcept { return deadline_; }
  /// Returns how much time has been added to the socket's I/O deadline because data kept flowing.
  [[nodiscard]] Clock::duration deadline_extension() const noexcept {
    return adaptive_ ? adaptive_->extension : Clock::duration{};
  }
  /// Limits unsent data in the kernel to about `bytes` (TCP_NOTSENT_LOWAT). Otherwise a small write
  /// to a slow peer can time out while waiting for megabytes of earlier data to drain.
  void limit_unsent(std::uint32_t bytes) noexcept;

  [[nodiscard]] bool isOpen() const override { return stream_->fd() >= 0; }
  bool peek() override { return isOpen(); }
  void close() override { stream_->close(); }
  /// Shuts down both directions and wakes any blocked reader or writer. May be called from any
  /// thread, but not concurrently with close().
  void shutdown() noexcept;
  /// Half-closes the connection: the peer sees EOF, but incoming data can still be read.
  void shutdown_write() noexcept;
  [[nodiscard]] const std::string getOrigin() const override { return origin_; }

  /// Performs the TLS handshake, which must precede any read or write. Does nothing without TLS.
  void handshake();
  /// Waits until read() is likely to succeed. This saves a failed system call when no input is
  /// expected yet, as between a response and the next request. Returns false if it finds EOF.
  [[nodiscard]] bool await_input();
  /// Reads up to `bytes` bytes and returns the count, which is 0 only at EOF or if `bytes` is 0.
  std::uint32_t read(std::uint8_t* buffer, std::uint32_t bytes);
  /// Writes the entire buffer, blocking until it is written or the deadline expires.
  void write(const std::uint8_t* buffer, std::uint32_t bytes);

  /// Returns whether the connection is open with no unread input, as it should be between calls.
  [[nodiscard]] bool is_idle() const noexcept {
    return ahead_first_ == ahead_end_ && stream_->is_idle();
  }
  /// Returns whether the peer has closed its side of the connection, even if unread data remains.
  [[nodiscard]] bool has_hung_up() const noexcept;
  /// Returns the identity from the peer's certificate, or nullopt if it presented none.
  [[nodiscard]] std::optional<PeerIdentity> peer() const { return stream_->peer(); }
  /// Returns the peer's operating system user id, or nullopt if it is not on this machine.
  [[nodiscard]] std::optional<uid_t> peer_uid() const { return local_peer_uid(stream_->fd()); }
  /// Returns whether an earlier operation found the connection closed or reset by the peer.
  [[nodiscard]] bool closed_by_peer() const noexcept { return closed_by_peer_; }
  /// Returns the total number of bytes received, including those still in the read-ahead buffer.
  [[nodiscard]] std::uint64_t bytes_read() const noexcept { return bytes_read_; }
  /// Returns the total number of bytes received and sent.
  [[nodiscard]] std::uint64_t bytes_transferred() const noexcept {
    return bytes_read_ + bytes_written_;
  }
  /// Returns the errno of the last I/O failure, or 0. Disconnects, expired deadlines and interrupts
  /// do not count as failures.
  [[nodiscard]] int failure() const noexcept { return failure_; }

 private:
  friend class ScopedAbortCondition;

  // Reads from the stream, bypassing the read-ahead buffer. Returns 0 at EOF.
  std::uint32_t receive(std::uint8_t* buffer, std::uint32_t bytes);
  void count_received(std::uint32_t bytes) noexcept;
  // Handles an incomplete operation: waits for readiness, records EOF, or throws on failure.
  void handle(const StreamStep& step);
  // Updates `last_active_`. If much more than `wait_max` has passed, the delay is not the peer's
  // fault: postpones the deadline by the elapsed time and returns true.
  bool mark_active(Clock::duration wait_max = {}) noexcept;
  // Waits for the poll() `events`. May return spuriously, so callers retry in a loop.
  void wait(short events);
  // Returns whether the deadline is adaptive and enough bytes have been transferred to extend it.
  [[nodiscard]] bool may_extend_deadline() const noexcept;
  void extend_deadline(Clock::time_point now) noexcept;
  [[noreturn]] void fail(int error);

  /// The state of a deadline that is extended as the transfer progresses.
  struct AdaptiveDeadline {
    Clock::duration time_max{};
    Clock::duration extension{};
    std::uint64_t bytes_counted = 0;  // The part of bytes_transferred() that is already credited.
    Clock::time_point counted_at{};
  };

  std::unique_ptr<Stream> stream_;
  std::string origin_;
  // The read-ahead buffer, which lets one system call fetch a small frame's header and body.
  std::array<std::uint8_t, 4096> ahead_{};
  std::uint32_t ahead_first_ = 0;
  std::uint32_t ahead_end_ = 0;
  std::shared_ptr<Traffic> traffic_;
  Clock::time_point deadline_ = Clock::time_point::max();
  std::optional<AdaptiveDeadline> adaptive_;
  Clock::time_point last_active_ = Clock::now();  // When this process last used the socket.
  const Interrupt* interrupt_ = nullptr;
  SpinWait* spin_ = nullptr;
  std::function<bool()> should_abort_;
  bool closed_by_peer_ = false;
  std::uint64_t bytes_read_ = 0;
  std::uint64_t bytes_written_ = 0;
  int failure_ = 0;
};

/// Installs a predicate that can abort a socket's blocked I/O for the lifetime of this object. The
/// predicate is polled several times per second; once it is true, the I/O fails with TIMED_OUT.
class ScopedAbortCondition {
 public:
  ScopedAbortCondition(Socket& socket, std::function<bool()> should_abort) : socket_(socket) {
    socket_.should_abort_ = std::move(should_abort);
  }
  ScopedAbortCondition(const ScopedAbortCondition&) = delete;
  ScopedAbortCondition& operator=(const ScopedAbortCondition&) = delete;
  ~ScopedAbortCondition() { socket_.should_abort_ = nullptr; }

 private:
  Socket& socket_;
};

/// Converts `deadline` to a poll() timeout in milliseconds, rounded up and clamped to [0, 1 day].
[[nodiscard]] int poll_timeout_ms(Socket::Clock::time_point deadline);

}  // namespace gradmill::rpc
