#include "net/rpc/framed_transport.h"

#include <array>
#include <future>
#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <sys/socket.h>

#include "support.h"

namespace gradmill::rpc::test {
namespace {

using apache::thrift::transport::TTransportException;

class Framed : public testing::Test {
 protected:
  Framed() {
    std::array<int, 2> ends{};
    ::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, ends.data());
    peer_ = std::make_unique<RawPeer>(Descriptor(ends[0]));
    socket_ = std::make_shared<Socket>(std::make_unique<PlainStream>(Descriptor(ends[1])), "peer");
    limits_.drain = std::make_shared<Interrupt>();
    limits_.abort = std::make_shared<Interrupt>();
  }

  std::unique_ptr<RawPeer> peer_;
  std::shared_ptr<Socket> socket_;
  ConnectionLimits limits_;
};

// No responses are sent, because flushing one would reset Thrift's byte counter anyway.
TEST_F(Framed, SizeLimitAppliesPerMessage) {
  const std::string message(5 << 20, 'x');
  const auto sending = std::async(std::launch::async, [&] {
    for (int i = 0; i < 4; ++i) {
      peer_->send(frame(message));
    }
  });
  FramedTransport transport(socket_, limits_);
  for (int i = 0; i < 4; ++i) {
    std::uint8_t first = 0;
    transport.readAll(&first, 1);
    std::uint32_t bytes = 1;
    ASSERT_NE(transport.borrow(nullptr, &bytes), nullptr);
    EXPECT_EQ(bytes, message.size() - 1);
    transport.consume(bytes);
    transport.readEnd();
  }
}

TEST_F(Framed, ClientReadsOneResponsePerRequest) {
  FramedTransport transport(socket_, std::nullopt);
  peer_->send(frame("a") + frame("b"));
  std::uint8_t byte = 0;
  EXPECT_THROW(transport.readAll(&byte, 1), TTransportException) << "no request was sent";
  transport.write(&byte, 1);
  transport.flush();
  transport.readAll(&byte, 1);
  EXPECT_EQ(byte, 'a');
  transport.readEnd();
  EXPECT_THROW(transport.readAll(&byte, 1), TTransportException);
}

TEST_F(Framed, CloseDiscardsUnflushedData) {
  FramedTransport transport(socket_, limits_);
  const std::string half(100'000, 'x');
  transport.write(reinterpret_cast<const std::uint8_t*>(half.data()),
                  static_cast<std::uint32_t>(half.size()));
  transport.close();
  EXPECT_EQ(peer_->finish(), "");
}

}  // namespace
}  // namespace gradmill::rpc::test
