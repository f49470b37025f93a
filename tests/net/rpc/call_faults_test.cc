// Tests the server's fault injection hooks.
#include "net/rpc/call_faults.h"

#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/error.h"
#include "support.h"

namespace gradmill::rpc::test {
namespace {

using testing::HasSubstr;
using testing::ThrowsMessage;

class CallFaultsTest : public testing::Test {
 protected:
  CallFaultsTest() { server_.start(); }

  ServerOptions faulty() {
    ServerOptions with = options();
    with.faults.admit = [this](std::string_view method) {
      methods_.emplace_back(method);
      return admits_.load();
    };
    with.faults.respond = [this](std::string_view /*method*/) { return responds_.load(); };
    return with;
  }

  ServiceState service_;
  std::vector<std::string> methods_;
  std::atomic<bool> admits_ = true;
  std::atomic<bool> responds_ = true;
  Server server_{faulty(), make_handlers(service_)};
};

TEST_F(CallFaultsTest, CallSucceedsWithoutInjectedFault) {
  EXPECT_EQ(hello(server_, "echo"), "echo");
  EXPECT_EQ(methods_, std::vector<std::string>{"hello"});
}

TEST_F(CallFaultsTest, DroppedRequestIsNotExecuted) {
  admits_ = false;
  EXPECT_THAT([&] { hello(server_, "echo"); },
              ThrowsMessage<Error>(HasSubstr("closed the connection")));
  EXPECT_EQ(service_.calls, 0);
  admits_ = true;
  EXPECT_EQ(hello(server_, "echo"), "echo");
}

TEST_F(CallFaultsTest, DroppedResponseStillExecutesRequest) {
  responds_ = false;
  EXPECT_THAT([&] { hello(server_, "echo"); },
              ThrowsMessage<Error>(HasSubstr("closed the connection")));
  EXPECT_EQ(service_.calls, 1);
  EXPECT_THAT([&] { hello(server_, "declared"); },
              ThrowsMessage<Error>(HasSubstr("closed the connection")));
  responds_ = true;
  EXPECT_EQ(hello(server_, "echo"), "echo");
}

}  // namespace
}  // namespace gradmill::rpc::test
