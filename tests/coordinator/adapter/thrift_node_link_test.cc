#include "coordinator/adapter/thrift_node_link.h"

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <limits>
#include <mutex>
#include <optional>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <wire/NodeService.h>
#include <wire/common_constants.h>

#include "base/error.h"
#include "net/rpc/server.h"
#include "wire/wire_convert.h"

namespace gradmill::coordinator {
namespace {

using std::chrono::milliseconds;

/// What the peer does.
struct Script {
  wire::Role::type role = wire::Role::NODE;
  bool silent = false;
  std::int64_t uptime_ms = 0;
  std::string incarnation;
  std::mutex mutex;
  std::condition_variable ended;
  bool over = false;
};

class Handler final : public wire::NodeServiceNull {
 public:
  explicit Handler(Script& script) : script_(script) {}
  void hello(wire::HelloResponse& response, const wire::HelloRequest& /*request*/) override {
    response.protocol_version = wire::g_common_constants.PROTOCOL_VERSION;
    response.role = script_.role;
    response.slots = 1;
    response.incarnation = script_.incarnation;
  }
  void heartbeat(wire::HeartbeatResponse& response,
                 const wire::HeartbeatRequest& /*request*/) override {
    response.uptime_ms = script_.uptime_ms;
    std::unique_lock lock(script_.mutex);
    script_.ended.wait(lock, [this] { return !script_.silent || script_.over; });
  }
  void putBlob(wire::PutBlobResponse& /*response*/,
               const wire::PutBlobRequest& /*request*/) override {
    wire::translate([] { throw std::bad_alloc(); });
  }

 private:
  Script& script_;
};

class Processors final : public apache::thrift::TProcessorFactory {
 public:
  explicit Processors(Script& script) : script_(script) {}
  std::shared_ptr<apache::thrift::TProcessor> getProcessor(
      const apache::thrift::TConnectionInfo& /*connection*/) override {
    return std::make_shared<wire::NodeServiceProcessor>(std::make_shared<Handler>(script_));
  }

 private:
  Script& script_;
};

class ThriftNodeLinkTest : public testing::Test {
 protected:
  ThriftNodeLinkTest() { server_.start(); }
  ~ThriftNodeLinkTest() override {
    {
      const std::lock_guard lock(script_.mutex);
      script_.over = true;
    }
    script_.ended.notify_all();
  }
  static rpc::ServerOptions options() {
    rpc::ServerOptions options;
    options.name = "compute_node";
    options.address = {"127.0.0.1", 0};
    return options;
  }
  /// Sends a heartbeat and returns its error message, if any.
  std::string link_error() {
    const std::unique_ptr<NodeLink> link =
        make_thrift_node_links({}, kDeadline).for_tasks(address_);
    std::string link_error;
    try {
      static_cast<void>(link->heartbeat());
    } catch (const Error& error) {
      EXPECT_EQ(error.code(), ErrorCode::kUnreachable);
      refused_ = dynamic_cast<const ConnectionRefused*>(&error) != nullptr;
      is_other_ = dynamic_cast<const NoNode*>(&error) != nullptr;
      link_error = error.what();
    }
    return link_error;
  }

  static constexpr milliseconds kDeadline{150};
  Script script_;
  rpc::Server server_{options(), std::make_shared<Processors>(script_)};
  Address address_{"127.0.0.1", server_.port()};
  bool refused_ = false;
  bool is_other_ = false;
};

TEST_F(ThriftNodeLinkTest, AppliesTheHeartbeatDeadline) {
  EXPECT_EQ(link_error(), "");
  script_.silent = true;
  EXPECT_EQ(link_error(), "no response within 150 ms") << "without the address";
}

TEST_F(ThriftNodeLinkTest, RefusesAnUptimeThatNoClientWouldRead) {
  for (const std::int64_t wrong : {std::int64_t{-1}, std::numeric_limits<std::int64_t>::max()}) {
    script_.uptime_ms = wrong;
    EXPECT_EQ(link_error(), "reported an invalid uptime");
  }
}

TEST_F(ThriftNodeLinkTest, RefusesAnIncarnationThatCouldNotBeStored) {
  for (const std::string& wrong : {std::string("a\0b", 3), std::string("\xff")}) {
    script_.incarnation = wrong;
    EXPECT_EQ(link_error(), "sent an identifier that contains control characters");
  }
}

TEST_F(ThriftNodeLinkTest, DistinguishesOutOfMemoryFromTransientErrors) {
  const std::unique_ptr<NodeLink> link = make_thrift_node_links({}).for_tasks(address_);
  EXPECT_THROW(link->put_blob(make_blob("weights")), PeerOutOfMemory);
}

TEST_F(ThriftNodeLinkTest, DistinguishesNodesFromOtherPeers) {
  script_.role = wire::Role::COORDINATOR;
  EXPECT_EQ(link_error(), "is a coordinator, not a compute node");
  EXPECT_TRUE(is_other_);
  EXPECT_FALSE(refused_);
  static_cast<void>(server_.stop());
  EXPECT_EQ(link_error(), "connection refused");
  EXPECT_TRUE(refused_);
}

}  // namespace
}  // namespace gradmill::coordinator
