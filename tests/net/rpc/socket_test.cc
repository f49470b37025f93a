// Tests that a socket's deadline excludes a suspension of the process, wherever that occurs.
#include "net/rpc/socket.h"

#include <array>
#include <memory>
#include <thread>
#include <utility>

#include <gtest/gtest.h>
#include <sys/socket.h>

#include "support.h"

namespace gradmill::rpc::test {
namespace {

constexpr milliseconds kDeadline{500};

// Simulates a suspension of the process that outlasts the deadline.
void suspend() { std::this_thread::sleep_for(kDeadline + milliseconds(100)); }

// Suspends the caller as its reads and writes return, which is where SIGSTOP takes effect.
class SuspendingStream final : public Stream {
 public:
  explicit SuspendingStream(Descriptor fd) : stream_(std::move(fd)) {}

  StreamStep read(std::uint8_t* buffer, std::uint32_t bytes) override {
    return suspend_after(stream_.read(buffer, bytes));
  }
  StreamStep write(const std::uint8_t* buffer, std::uint32_t bytes) override {
    return suspend_after(stream_.write(buffer, bytes));
  }
  StreamStep handshake() override { return stream_.handshake(); }
  [[nodiscard]] bool is_idle() const noexcept override { return stream_.is_idle(); }
  [[nodiscard]] bool has_buffered_input() const noexcept override { return false; }
  void close() noexcept override { stream_.close(); }
  [[nodiscard]] int fd() const noexcept override { return stream_.fd(); }
  [[nodiscard]] std::optional<PeerIdentity> peer() const override { return stream_.peer(); }

 private:
  static StreamStep suspend_after(StreamStep step) {
    suspend();
    return step;
  }

  PlainStream stream_;
};

class SocketDeadline : public testing::Test {
 protected:
  SocketDeadline() {
    std::array<int, 2> ends{};
    ::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, ends.data());
    peer_ = std::make_unique<RawPeer>(Descriptor(ends[0]));
    socket_ =
        std::make_unique<Socket>(std::make_unique<SuspendingStream>(Descriptor(ends[1])), "peer");
    socket_->set_deadline(Socket::Clock::now() + kDeadline, nullptr);
  }

  std::unique_ptr<RawPeer> peer_;
  std::unique_ptr<Socket> socket_;
  std::uint8_t byte_ = 0;
};

TEST_F(SocketDeadline, ExcludesSuspensionBetweenOperations) {
  suspend();
  peer_->send("a");
  EXPECT_TRUE(socket_->await_input());
}

TEST_F(SocketDeadline, ExcludesSuspensionDuringWrite) {
  socket_->write(&byte_, 1);
  peer_->send("a");
  EXPECT_TRUE(socket_->await_input());
}

TEST_F(SocketDeadline, ExcludesSuspensionDuringRead) {
  peer_->send("a");
  ASSERT_EQ(socket_->read(&byte_, 1), 1U);
  peer_->send("b");
  EXPECT_TRUE(socket_->await_input());
}

TEST_F(SocketDeadline, ExpiresAfterSuspensionIfPeerIsSilent) {
  socket_->write(&byte_, 1);
  EXPECT_THROW(static_cast<void>(socket_->await_input()),
               apache::thrift::transport::TTransportException);
}

}  // namespace
}  // namespace gradmill::rpc::test
