// Tests a server that has reached its connection limit or exhausted its message memory budget.
#include <algorithm>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <thread>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/byte_budget.h"
#include "base/error.h"
#include "net/rpc/idle_tracker.h"
#include "support.h"

namespace gradmill::rpc::test {
namespace {

using std::chrono::steady_clock;
using testing::HasSubstr;
using testing::ThrowsMessage;

class Capacity : public testing::Test {
 protected:
  void start(const ServerOptions& options) {
    server_ = std::make_unique<Server>(options, make_handlers(service_));
    server_->start();
  }
  void start_for(int clients) {
    ServerOptions small = options();
    small.clients_max = clients;
    start(small);
  }
  [[nodiscard]] NodeConnection connection() const { return NodeConnection(address_of(*server_)); }
  /// Returns whether a call succeeds. It fails while all slots are within their grace period.
  [[nodiscard]] static bool is_served(NodeConnection& connection) {
    try {
      return hello(connection, "echo") == "echo";
    } catch (const Error&) {
      return false;
    }
  }
  [[nodiscard]] RawPeer peer_in_a_call() {
    RawPeer peer(address_of(*server_));
    peer.send(hello_request("wait"));
    service_.gate.await_arrivals(++in_calls_);
    return peer;
  }

  ServiceState service_;
  std::unique_ptr<Server> server_;
  int in_calls_ = 0;
};

TEST_F(Capacity, EvictsLongestIdleConnection) {
  start_for(2);
  RawPeer first(address_of(*server_));
  first.send(hello_request("echo"));
  first.receive_frame();
  RawPeer second(address_of(*server_));
  second.send(hello_request("echo"));
  second.receive_frame();
  std::this_thread::sleep_for(
      kShortTimeout);  // Makes the order of the idle timestamps unambiguous.
  first.send(hello_request("echo"));
  first.receive_frame();
  EXPECT_EQ(hello(*server_, "echo"), "echo");
  EXPECT_TRUE(second.closed_within(kLongTimeout));
  first.send(hello_request("echo"));
  EXPECT_THAT(first.receive_frame(), HasSubstr("echo"));
}

/// Creates processors that block after each call, simulating threads that are starved of CPU.
class StallingFactory final : public apache::thrift::TProcessorFactory {
 public:
  explicit StallingFactory(ServiceState& service)
      : handlers_(make_handlers(service)), gate_(service.gate) {}
  std::shared_ptr<apache::thrift::TProcessor> getProcessor(
      const apache::thrift::TConnectionInfo& connection) override {
    return std::make_shared<Processor>(handlers_->getProcessor(connection), gate_);
  }

 private:
  class Processor final : public apache::thrift::TProcessor {
   public:
    Processor(std::shared_ptr<apache::thrift::TProcessor> inner, Gate& gate)
        : inner_(std::move(inner)), gate_(gate) {}
    bool process(std::shared_ptr<apache::thrift::protocol::TProtocol> in,
                 std::shared_ptr<apache::thrift::protocol::TProtocol> out,
                 void* context) override {
      const bool goes_on = inner_->process(std::move(in), std::move(out), context);
      gate_.pass();
      return goes_on;
    }

   private:
    std::shared_ptr<apache::thrift::TProcessor> inner_;
    Gate& gate_;
  };
  std::shared_ptr<apache::thrift::TProcessorFactory> handlers_;
  Gate& gate_;
};

TEST_F(Capacity, ConnectionIsEvictableOnceResponseIsSent) {
  ServerOptions small = options();
  small.clients_max = 1;
  server_ = std::make_unique<Server>(small, std::make_shared<StallingFactory>(service_));
  server_->start();
  RawPeer first(address_of(*server_));
  first.send(hello_request("echo"));
  EXPECT_THAT(first.receive_frame(), HasSubstr("echo"));
  RawPeer second(address_of(*server_));
  second.send(hello_request("echo"));
  EXPECT_TRUE(first.closed_within(kLongTimeout));
  service_.gate.open();
  EXPECT_THAT(second.receive_frame(), HasSubstr("echo"));
}

TEST_F(Capacity, LimitsEvictedConnectionsThatAreStillClosing) {
  ServerOptions small = options();
  small.clients_max = 1;
  server_ = std::make_unique<Server>(small, std::make_shared<StallingFactory>(service_));
  server_->start();
  std::vector<RawPeer> peers;
  const auto next_client_response = [&] {
    peers.emplace_back(address_of(*server_)).send(hello_request("echo"));
    return peers.back().receive_frame();
  };
  for (int n = 0; n <= kClosingClientsMax; ++n) {
    EXPECT_THAT(next_client_response(), HasSubstr("echo")) << n;
  }
  EXPECT_THAT(next_client_response(), HasSubstr(kTooManyClients));
  service_.gate.open();
}

TEST_F(Capacity, EvictedClientReconnectsTransparently) {
  start_for(2);
  NodeConnection first = connection();
  NodeConnection second = connection();
  NodeConnection third = connection();
  for (int i = 0; i < 10; ++i) {
    for (NodeConnection* each : {&first, &second, &third}) {
      EXPECT_EQ(hello(*each, "echo"), "echo");
      EXPECT_LE(server_->clients(), 2);
    }
  }
}

TEST_F(Capacity, RejectsNewConnectionWhenAllAreBusy) {
  start_for(2);
  RawPeer first = peer_in_a_call();
  RawPeer second = peer_in_a_call();
  NodeConnection third = connection();
  EXPECT_THAT([&] { hello(third, "echo"); },
              ThrowsMessage<Error>(HasSubstr("has reached its connection limit")));
  service_.gate.open();
  EXPECT_THAT(first.receive_frame(), HasSubstr("wait"));
  EXPECT_THAT(second.receive_frame(), HasSubstr("wait"));
  EXPECT_EQ(hello(third, "echo"), "echo");
}

TEST_F(Capacity, DoesNotEvictDuringGracePeriod) {
  start_for(1);
  RawPeer first(address_of(*server_));
  ASSERT_TRUE(eventually([&] { return server_->clients() == 1; }));
  NodeConnection second = connection();
  EXPECT_THAT([&] { hello(second, "echo"); },
              ThrowsMessage<Error>(HasSubstr("has reached its connection limit")));
  first.send(hello_request("echo"));
  EXPECT_THAT(first.receive_frame(), HasSubstr("echo"));
}

TEST_F(Capacity, EvictsConnectionsWithoutACompleteRequest) {
  start_for(2);
  RawPeer silent(address_of(*server_));
  RawPeer slow(address_of(*server_));
  slow.send(hello_request("echo").substr(0, 7));
  ASSERT_TRUE(eventually([&] { return server_->clients() == 2; }));
  NodeConnection third = connection();
  NodeConnection fourth = connection();
  for (NodeConnection* const each : {&third, &fourth}) {
    EXPECT_TRUE(eventually([&] { return is_served(*each); }));
  }
  EXPECT_TRUE(silent.closed_within(kLongTimeout));
  EXPECT_TRUE(slow.closed_within(kLongTimeout));
}

TEST_F(Capacity, EvictsConnectionWithStalledMessage) {
  start_for(1);
  RawPeer slow(address_of(*server_));
  slow.send(hello_request("echo"));
  slow.receive_frame();
  slow.send(hello_request("echo").substr(0, 7));
  NodeConnection other = connection();
  EXPECT_TRUE(eventually([&] { return is_served(other); }));
  EXPECT_TRUE(slow.closed_within(kLongTimeout));
}

TEST_F(Capacity, EvictionIsFinal) {
  IdleTracker idle_tracker;
  const auto since = idle_tracker.since();
  ASSERT_TRUE(since);
  EXPECT_FALSE(idle_tracker.try_evict(*since - milliseconds(1)));
  EXPECT_TRUE(idle_tracker.try_evict(*since));
  EXPECT_FALSE(idle_tracker.since());
  EXPECT_FALSE(idle_tracker.mark_busy());
  idle_tracker.mark_idle(steady_clock::now());
  EXPECT_FALSE(idle_tracker.since());
  EXPECT_FALSE(idle_tracker.try_evict(*since));
}

TEST_F(Capacity, OnlyLargeMessagesUseMemoryBudget) {
  ServerOptions tight = options();
  tight.message_bytes_max = 4 << 20;
  tight.frame_deadline = 4 * kShortTimeout;
  start(tight);
  const std::string large = hello_request(std::string(1 << 20, 'x'));
  RawPeer holder(address_of(*server_));
  RawPeer other(address_of(*server_));
  for (RawPeer* peer : {&holder, &other}) {
    peer->send(large.substr(0, large.size() - 1));
  }
  const std::string huge(3 << 20, 'x');
  EXPECT_THAT(
      [&] { hello(*server_, huge); },
      testing::AllOf(
          ThrowsMessage<Error>(
              HasSubstr("the server's memory budget for large messages is exhausted")),
          testing::Throws<Error>(testing::Property(&Error::code, ErrorCode::kUnavailable))));
  EXPECT_EQ(hello(*server_, "echo"), "echo");
  EXPECT_TRUE(holder.closed_within(kLongTimeout));
  EXPECT_TRUE(other.closed_within(kLongTimeout));
  EXPECT_EQ(hello(*server_, "echo"), "echo");
  const std::string half(500'000, 'x');
  EXPECT_EQ(hello(*server_, half), half);
}

TEST_F(Capacity, ReclaimsMemoryFromStalledMessages) {
  ServerOptions tight = options();
  tight.message_bytes_max = 8 << 20;
  tight.frame_deadline = 6 * kLongTimeout;
  start(tight);
  const std::string large(1 << 20, 'x');
  std::vector<std::unique_ptr<RawPeer>> peers;
  for (int i = 0; i < 3; ++i) {
    peers.push_back(std::make_unique<RawPeer>(address_of(*server_)));
    peers.back()->send(hello_request(large).substr(0, 100'000));
  }
  EXPECT_EQ(hello(*server_, large), large);
  EXPECT_TRUE(std::any_of(peers.begin(), peers.end(), [](const auto& peer) {
    return peer->closed_within(kShortTimeout);
  }));
}

TEST_F(Capacity, DoesNotExtendDeadlineWhileOthersWaitForMemory) {
  ServerOptions tight = options();
  tight.message_bytes_max = 8 << 20;
  tight.frame_deadline = milliseconds(1000);
  start(tight);
  const std::string call = hello_request(std::string(7 << 19, 'x'));
  const std::size_t at_once = call.size() - 500'000;
  RawPeer holder(address_of(*server_));
  ASSERT_TRUE(holder.send(call.substr(0, at_once)));
  const std::jthread other([&](const std::stop_token& stop) {
    std::string large = hello_request(std::string(1 << 20, 'x'));
    large.replace(large.find("hello"), 5, "other");  // Another method counts as another caller.
    while (!stop.stop_requested()) {
      RawPeer peer(address_of(*server_));
      peer.send(large);
      peer.receive_frame();
    }
  });
  EXPECT_FALSE(holder.send_slowly(call.substr(at_once), 1000))
      << "this rate would otherwise extend the deadline for ten seconds";
}

TEST_F(Capacity, KeepsSlowTransferIfOnlySameCallerWaits) {
  ServerOptions tight = options();
  tight.message_bytes_max = 8 << 20;
  tight.frame_deadline = milliseconds(1000);
  start(tight);
  const std::string call = hello_request(std::string(1'000'000, 'x'));
  std::vector<std::future<std::string>> responses;
  // Two calls hold the budget beyond their base deadline, so the third times out waiting for it.
  for (int i = 0; i < 3; ++i) {
    responses.push_back(std::async(std::launch::async, [&] {
      RawPeer peer(address_of(*server_));
      const bool is_sent =
          peer.send(call.substr(0, 100'000)) && peer.send_slowly(call.substr(100'000), 10'000);
      return is_sent ? peer.receive_frame() : "";
    }));
  }
  int echoes = 0;
  for (std::future<std::string>& response : responses) {
    const std::size_t bytes = response.get().size();
    EXPECT_GT(bytes, 0U);
    echoes += bytes > 1'000'000 ? 1 : 0;
  }
  EXPECT_GE(echoes, 1);
}

TEST_F(Capacity, HandlerDetectsClientDisconnect) {
  struct Probing : apache::thrift::TProcessorFactory {
    std::shared_ptr<apache::thrift::TProcessor> getProcessor(
        const apache::thrift::TConnectionInfo& connection) override {
      probe.set_value(disconnect_probe(connection));
      return handlers->getProcessor(connection);
    }
    std::shared_ptr<TProcessorFactory> handlers;
    std::promise<std::function<bool()>> probe;
  };
  const auto probing = std::make_shared<Probing>();
  probing->handlers = make_handlers(service_);
  std::future<std::function<bool()>> probe = probing->probe.get_future();
  server_ = std::make_unique<Server>(options(), probing);
  server_->start();
  std::optional<RawPeer> peer = peer_in_a_call();
  const std::function<bool()> has_left = probe.get();
  EXPECT_FALSE(has_left());
  peer.reset();
  EXPECT_TRUE(eventually(has_left));
  service_.gate.open();
}

TEST_F(Capacity, BlockedCallsCannotExhaustMemoryBudget) {
  ServerOptions tight = options();
  tight.message_bytes_max = 8 << 20;
  tight.frame_deadline = 6 * kLongTimeout;
  start(tight);
  std::vector<std::future<std::string>> calls;
  for (int i = 0; i < 8; ++i) {
    calls.push_back(std::async(
        std::launch::async, [&] { return hello(*server_, "wait" + std::string(1'000'000, 'x')); }));
  }
  service_.gate.await_arrivals(2);
  RawPeer uploader(address_of(*server_));
  std::string call = hello_request(std::string(1'000'000, 'x'));
  call.replace(call.find("hello"), 5, "other");  // Even an unknown method gets a response.
  uploader.send(call);
  EXPECT_THAT(uploader.receive_frame(), HasSubstr("other"));
  service_.gate.open();
  for (auto& pending : calls) {
    EXPECT_EQ(pending.get().size(), 1'000'004U);
  }
}

TEST_F(Capacity, ReleasesMemoryAfterEachCall) {
  ServerOptions tight = options();
  tight.message_bytes_max = 8 << 20;
  start(tight);
  const std::string large(1 << 20, 'x');
  const auto budget = std::make_shared<ByteBudget>(8 << 20);
  std::vector<std::unique_ptr<NodeConnection>> idle;
  for (int i = 0; i < 20; ++i) {
    ConnectionOptions shared;
    shared.budget = budget;
    idle.push_back(std::make_unique<NodeConnection>(address_of(*server_), std::move(shared)));
    EXPECT_EQ(hello(*idle.back(), large), large);
    EXPECT_EQ(budget->taken(), 0U);
  }
}

TEST_F(Capacity, ClientEnforcesMemoryBudget) {
  start(options());
  ConnectionOptions shared;
  shared.budget = std::make_shared<ByteBudget>(1 << 20);
  NodeConnection client(address_of(*server_), std::move(shared));
  EXPECT_THAT(
      [&] { hello(client, std::string(1 << 20, 'x'), kShortTimeout); },
      ThrowsMessage<OutOfResources>(HasSubstr("memory budget for large messages is exhausted")));
  EXPECT_EQ(hello(client, "echo"), "echo");
}

TEST_F(Capacity, ShutdownCancelsWaitForMemory) {
  ServerOptions tight = options();
  tight.message_bytes_max = 2 << 20;  // A message takes twice its size.
  tight.frame_deadline = kEndlessTimeout;
  tight.drain_timeout = kShortTimeout;
  start(tight);
  // The second request waits for the memory that the first has reserved.
  const std::string part = hello_request(std::string((1 << 20) - 4096, 'x')).substr(0, 1 << 18);
  RawPeer first(address_of(*server_));
  first.send(part);
  RawPeer second(address_of(*server_));
  second.send(part);
  ASSERT_TRUE(eventually([&] { return server_->clients() == 2; }));
  EXPECT_TRUE(server_->stop());
}

}  // namespace
}  // namespace gradmill::rpc::test
