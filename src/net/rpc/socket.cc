#include "net/rpc/socket.h"

#include <poll.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <utility>

#include <linux/sockios.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include "net/rpc/limits.h"
#include "net/rpc/protocol.h"

namespace gradmill::rpc {
namespace {

using apache::thrift::transport::TTransportException;

// After a delay longer than this, the process is assumed to have been busy elsewhere, or suspended
// by SIGSTOP, a debugger or CPU starvation.
constexpr std::chrono::milliseconds kSuspensionThreshold{100};
// The polling interval for conditions that do not wake poll(), such as acknowledged bytes.
constexpr int kStepMs = 50;
// Smaller transfers do not extend the deadline, which spares them the periodic wake-ups.
constexpr std::uint64_t kCountedBytesMin = 8 << 10;

// Errors are ignored: the options are optimisations, and deadlines detect dead peers anyway.
void set_option(int fd, int level, int name, int value) {
  ::setsockopt(fd, level, name, &value, sizeof value);
}

void set_tcp_options(int fd) {
  set_option(fd, IPPROTO_TCP, TCP_NODELAY, 1);
  set_option(fd, SOL_SOCKET, SO_KEEPALIVE, 1);
  set_option(fd, IPPROTO_TCP, TCP_KEEPIDLE, 5);
  set_option(fd, IPPROTO_TCP, TCP_KEEPINTVL, 2);
  set_option(fd, IPPROTO_TCP, TCP_KEEPCNT, 3);
  set_option(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, static_cast<int>(kTcpUserTimeout.count()));
}

}  // namespace

int poll_timeout_ms(Socket::Clock::time_point deadline) {
  using std::chrono::milliseconds;
  constexpr milliseconds kDay = std::chrono::hours(24);
  const auto now = Socket::Clock::now();
  if (deadline <= now) {
    return 0;
  }
  if (deadline - now >= kDay) {
    return static_cast<int>(kDay.count());
  }
  return static_cast<int>(std::chrono::ceil<milliseconds>(deadline - now).count());
}

Socket::Socket(std::unique_ptr<Stream> stream, std::string origin, std::shared_ptr<Traffic> traffic)
    : TVirtualTransport(make_configuration()),
      stream_(std::move(stream)),
      origin_(std::move(origin)),
      traffic_(std::move(traffic)) {
  set_tcp_options(stream_->fd());
}

void Socket::set_deadline(Clock::time_point deadline, const Interrupt* interrupt) noexcept {
  deadline_ = deadline;
  interrupt_ = interrupt;
  last_active_ = Clock::now();
  adaptive_.reset();
}

void Socket::set_adaptive_deadline(Clock::time_point deadline,
                                   const Interrupt* interrupt) noexcept {
  set_deadline(deadline, interrupt);
  adaptive_ = {.time_max = deadline - last_active_,
               .bytes_counted = bytes_transferred(),
               .counted_at = last_active_};
}

bool Socket::may_extend_deadline() const noexcept {
  return adaptive_ && bytes_transferred() - adaptive_->bytes_counted >= kCountedBytesMin;
}

void Socket::extend_deadline(Clock::time_point now) noexcept {
  if (!may_extend_deadline() || now - adaptive_->counted_at < std::chrono::milliseconds(kStepMs)) {
    return;
  }
  // Count only acknowledged bytes, because the kernel's send buffer can hold megabytes.
  int unacknowledged = 0;
  ::ioctl(stream_->fd(), SIOCOUTQ, &unacknowledged);
  const std::uint64_t uncounted = bytes_transferred() - adaptive_->bytes_counted;
  const std::uint64_t moved =
      uncounted - std::min(uncounted, static_cast<std::uint64_t>(unacknowledged));
  const Clock::duration worth = std::chrono::microseconds(moved * 1'000'000 / kBytesPerSecondMin);
  const Clock::duration extension = std::clamp(now + adaptive_->time_max - deadline_, {}, worth);
  deadline_ += extension;
  adaptive_->extension += extension;
  adaptive_->bytes_counted += moved;
  adaptive_->counted_at = now;
}

void Socket::limit_unsent(std::uint32_t bytes) noexcept {
  set_option(stream_->fd(), IPPROTO_TCP, TCP_NOTSENT_LOWAT, static_cast<int>(bytes));
}

void Socket::handshake() {
  for (;;) {
    const StreamStep step = stream_->handshake();
    if (step.state == StreamStep::State::kDone) {
      return;
    }
    handle(step);
    if (closed_by_peer_) {
      throw TTransportException(TTransportException::END_OF_FILE, "the peer closed the connection");
    }
  }
}

bool Socket::await_input() {
  if (ahead_first_ != ahead_end_ || stream_->has_buffered_input()) {
    return true;
  }
  // Spinning on a read instead of a peek saves a system call after the input has arrived.
  StreamStep step = {.state = StreamStep::State::kNeedsInput};
  const auto read_ahead = [&] {
    step = stream_->read(ahead_.data(), static_cast<std::uint32_t>(ahead_.size()));
    return step.state != StreamStep::State::kNeedsInput;
  };
  if (spin_ != nullptr && spin_->spin_until(read_ahead) && step.state == StreamStep::State::kDone) {
    ahead_first_ = 0;
    ahead_end_ = step.bytes;
    count_received(step.bytes);
  }
  handle(step);
  return step.state != StreamStep::State::kEnded;
}

std::uint32_t Socket::read(std::uint8_t* buffer, std::uint32_t bytes) {
  if (ahead_first_ == ahead_end_) {
    if (bytes == 0 || bytes >= ahead_.size()) {
      return receive(buffer, bytes);
    }
    ahead_first_ = 0;
    ahead_end_ = 0;  // Keeps the buffer consistent if receive() throws.
    ahead_end_ = receive(ahead_.data(), static_cast<std::uint32_t>(ahead_.size()));
  }
  const std::uint32_t got = std::min(bytes, ahead_end_ - ahead_first_);
  std::memcpy(buffer, ahead_.data() + ahead_first_, got);
  ahead_first_ += got;
  return got;
}

std::uint32_t Socket::receive(std::uint8_t* buffer, std::uint32_t bytes) {
  while (bytes > 0) {
    const StreamStep step = stream_->read(buffer, bytes);
    if (step.state == StreamStep::State::kDone) {
      count_received(step.bytes);
      return step.bytes;
    }
    handle(step);
    if (closed_by_peer_) {
      return 0;
    }
  }
  return 0;
}

void Socket::count_received(std::uint32_t bytes) noexcept {
  mark_active();
  bytes_read_ += bytes;
  if (traffic_ != nullptr) {
    traffic_->received.fetch_add(bytes, std::memory_order_relaxed);
  }
}

void Socket::write(const std::uint8_t* buffer, std::uint32_t bytes) {
  while (bytes > 0) {
    const StreamStep step = stream_->write(buffer, bytes);
    if (step.state == StreamStep::State::kDone) {
      mark_active();
      bytes_written_ += step.bytes;
      buffer += step.bytes;
      bytes -= step.bytes;
      if (traffic_ != nullptr) {
        traffic_->sent.fetch_add(step.bytes, std::memory_order_relaxed);
      }
      continue;
    }
    handle(step);
    if (closed_by_peer_) {
      throw TTransportException(TTransportException::END_OF_FILE, "the peer closed the connection");
    }
  }
}

void Socket::shutdown() noexcept { ::shutdown(stream_->fd(), SHUT_RDWR); }

void Socket::shutdown_write() noexcept { ::shutdown(stream_->fd(), SHUT_WR); }

void Socket::handle(const StreamStep& step) {
  switch (step.state) {
    case StreamStep::State::kDone:
      return;
    case StreamStep::State::kNeedsInput:
      return wait(POLLIN);
    case StreamStep::State::kNeedsOutput:
      return wait(POLLOUT);
    case StreamStep::State::kEnded:
      closed_by_peer_ = true;
      return;
    case StreamStep::State::kFailed:
      fail(step.error);
  }
}

bool Socket::mark_active(Clock::duration wait_max) noexcept {
  const Clock::time_point now = Clock::now();
  const Clock::duration gap = now - std::exchange(last_active_, now);
  const bool was_away = gap > wait_max + kSuspensionThreshold;
  if (was_away && deadline_ < Clock::time_point::max() - gap) {
    deadline_ += gap;
  }
  return was_away;
}

void Socket::wait(short events) {
  std::array<pollfd, 2> waits = {pollfd{stream_->fd(), events, 0},
                                 pollfd{interrupt_ == nullptr ? -1 : interrupt_->fd(), POLLIN, 0}};
  mark_active();
  const int timeout = poll_timeout_ms(deadline_);
  const int step = should_abort_ || may_extend_deadline() ? std::min(timeout, kStepMs) : timeout;
  const int ready = ::poll(waits.data(), waits.size(), step);
  if (ready < 0 && errno != EINTR) {
    fail(errno);
  }
  if (ready > 0 && waits[1].revents != 0) {
    throw TTransportException(TTransportException::INTERRUPTED, "interrupted");
  }
  if (mark_active(std::chrono::milliseconds(step))) {
    return;  // Read what arrived during the suspension before judging the peer.
  }
  extend_deadline(last_active_);
  // The deadline applies even if data is still trickling in.
  if (last_active_ >= deadline_) {
    throw TTransportException(TTransportException::TIMED_OUT, "timed out");
  }
  if (should_abort_ && should_abort_()) {
    throw TTransportException(TTransportException::TIMED_OUT,
                              "slow transfer aborted to free memory");
  }
}

void Socket::fail(int error) {
  failure_ = error;
  throw TTransportException(TTransportException::UNKNOWN, "socket " + origin_, error);
}

bool Socket::has_hung_up() const noexcept {
  pollfd descriptor = {stream_->fd(), POLLRDHUP, 0};
  return ::poll(&descriptor, 1, 0) > 0;
}

}  // namespace gradmill::rpc
