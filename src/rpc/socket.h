// A connected TCP socket whose every wait is bounded and can be interrupted.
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
#include "rpc/interrupt.h"
#include "rpc/peer_identity.h"
#include "rpc/spin.h"
#include "rpc/stream.h"
#include "rpc/traffic.h"

namespace gradmill::rpc {

/// Thrift's transport at the bottom, in place of TSocket, whose timeouts count from each recv and
/// so let one byte a second hold a thread for ever. Deadlines here are absolute, or put off only
/// in proportion to the bytes that move. One thread at a time; only the Interrupt may be triggered
/// by others.
///
/// Throws TTransportException: TIMED_OUT past the deadline, INTERRUPTED, END_OF_FILE when the peer
/// closed or reset the connection (a read returns 0 bytes then), UNKNOWN for anything else, and
/// what the stream throws.
class Socket final : public apache::thrift::transport::TVirtualTransport<Socket> {
 public:
  using Clock = std::chrono::steady_clock;

  /// Takes over `stream` and sets its TCP options. `origin` names the peer; bytes are also counted
  /// in `traffic`, if there is one.
  Socket(std::unique_ptr<Stream> stream,
         std::string origin,
         std::shared_ptr<Traffic> traffic = nullptr);

  /// From now on, waits for bytes begin with `spin` (not owned, may be null).
  void begin_waits_with(Spin* spin) noexcept { spin_ = spin; }
  /// Bounds all reads and writes until the next call: by a time, and by an Interrupt (not owned,
  /// may be null).
  void bound(Clock::time_point deadline, const Interrupt* interrupt) noexcept;
  /// As bound(), but each kBytesPerSecondMin bytes that come, or that the peer acknowledges, put
  /// the deadline off by a second. It is never further away than at first, so that a peer who falls
  /// silent has no credit. For what is limited in size.
  void bound_by_pace(Clock::time_point deadline, const Interrupt* interrupt) noexcept;
  [[nodiscard]] Clock::time_point deadline() const noexcept { return deadline_; }
  /// By how much bytes have put the deadline off.
  [[nodiscard]] Clock::duration time_earned() const noexcept {
    return pace_ ? pace_->earned : Clock::duration{};
  }
  /// Lets no more than about so many bytes wait in the kernel. Else megabytes do, and a write goes
  /// on only once a third of them is gone, so that a deadline measures those and not the write.
  void limit_unsent(std::uint32_t bytes) noexcept;

  [[nodiscard]] bool isOpen() const override { return stream_->fd() >= 0; }
  bool peek() override { return isOpen(); }
  void close() override { stream_->close(); }
  /// Lets the peer and whoever reads or writes here see the end of the connection. Safe from any
  /// thread while nobody closes it.
  void end() noexcept;
  /// Lets the peer see that nothing more comes; what it sends can still be read.
  void end_output() noexcept;
  [[nodiscard]] const std::string getOrigin() const override { return origin_; }

  /// What must be over before the first read or write; nothing without TLS.
  void handshake();
  /// At least one byte, unless `bytes` is 0 or the peer closed the connection.
  std::uint32_t read(std::uint8_t* buffer, std::uint32_t bytes);
  /// All of them.
  void write(const std::uint8_t* buffer, std::uint32_t bytes);

  /// Whether the connection is open and silent, as one without a call in progress must be.
  [[nodiscard]] bool quiet() const noexcept {
    return ahead_first_ == ahead_end_ && stream_->quiet();
  }
  /// Whether the peer has ended its side, also behind bytes that are not read yet.
  [[nodiscard]] bool has_hung_up() const noexcept;
  /// Who the peer has proved to be in the handshake; nothing without TLS.
  [[nodiscard]] std::optional<PeerIdentity> peer() const { return stream_->peer(); }
  /// Whether the peer closed or reset the connection.
  [[nodiscard]] bool closed_by_peer() const noexcept { return closed_by_peer_; }
  /// Bytes received since construction, read here or not yet.
  [[nodiscard]] std::uint64_t bytes_read() const noexcept { return bytes_read_; }
  /// Bytes read and written since construction.
  [[nodiscard]] std::uint64_t bytes_moved() const noexcept { return bytes_read_ + bytes_written_; }
  /// errno of the failure that was neither the peer's end, nor time, nor an interrupt; else 0.
  [[nodiscard]] int failure() const noexcept { return failure_; }

 private:
  friend class GivingWay;

  // At least one byte of the stream, unless the peer closed the connection.
  std::uint32_t receive(std::uint8_t* buffer, std::uint32_t bytes);
  // Prepares the next try after `step`, which is no success: waits, or notes the peer's end.
  void handle(const StreamStep& step);
  // Returns once one of `events` may be possible.
  void wait(short events);
  // Whether enough bytes have moved, or wait in the kernel, to be worth counting.
  [[nodiscard]] bool may_earn_time() const noexcept;
  void earn_time(Clock::time_point now) noexcept;
  [[noreturn]] void fail(int error);

  /// What bound_by_pace() keeps.
  struct Pace {
    Clock::duration time_max{};
    Clock::duration earned{};
    std::uint64_t bytes_counted = 0;  // of bytes_moved()
    Clock::time_point counted_at{};
  };

  std::unique_ptr<Stream> stream_;
  std::string origin_;
  // What came behind what was asked for: most messages are small, and their parts are asked for one
  // by one.
  std::array<std::uint8_t, 4096> ahead_{};
  std::uint32_t ahead_first_ = 0;
  std::uint32_t ahead_end_ = 0;
  std::shared_ptr<Traffic> traffic_;
  Clock::time_point deadline_ = Clock::time_point::max();
  std::optional<Pace> pace_;
  Clock::time_point ran_at_ = Clock::now();  // when this process last did something with it
  const Interrupt* interrupt_ = nullptr;
  Spin* spin_ = nullptr;
  std::function<bool()> gives_way_;
  bool closed_by_peer_ = false;
  std::uint64_t bytes_read_ = 0;
  std::uint64_t bytes_written_ = 0;
  int failure_ = 0;
};

/// While this lives, waits for the peer end early with TIMED_OUT once `gives_way` is true. It is
/// asked several times a second.
class GivingWay {
 public:
  GivingWay(Socket& socket, std::function<bool()> gives_way) : socket_(socket) {
    socket_.gives_way_ = std::move(gives_way);
  }
  GivingWay(const GivingWay&) = delete;
  GivingWay& operator=(const GivingWay&) = delete;
  ~GivingWay() { socket_.gives_way_ = nullptr; }

 private:
  Socket& socket_;
};

/// Milliseconds from now to `deadline` for poll(), rounded up; 0 if it has passed, at most a day.
[[nodiscard]] int poll_timeout_ms(Socket::Clock::time_point deadline);

}  // namespace gradmill::rpc
