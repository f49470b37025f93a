// Tests the lifecycle, logging and timeouts of Server.
#include "net/rpc/server.h"

#include <future>
#include <memory>
#include <sstream>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <spdlog/sinks/ostream_sink.h>
#include <spdlog/spdlog.h>

#include "base/error.h"
#include "support.h"

namespace gradmill::rpc::test {
namespace {

using std::chrono::steady_clock;
using testing::HasSubstr;
using testing::StrEq;
using testing::ThrowsMessage;

TEST(Server, QueuesConnectionsBeforeItStarts) {
  ServiceState service;
  Server server(options(), make_handlers(service));
  EXPECT_NE(server.port(), 0);
  auto call = std::async(std::launch::async, [&] { return hello(server, "echo"); });
  EXPECT_EQ(call.wait_for(milliseconds(20)), std::future_status::timeout);
  server.start();
  EXPECT_EQ(call.get(), "echo");
}

TEST(Server, ReportsListenErrors) {
  ServiceState service;
  const Server server(options(), make_handlers(service));
  const auto listen_on = [&service](const Address& address) {
    return [&service, address] {
      ServerOptions there = options();
      there.address = address;
      const Server second(there, make_handlers(service));
    };
  };
  EXPECT_THAT(listen_on(address_of(server)),
              ThrowsMessage<Error>(StrEq("cannot listen on " + address_of(server).text() +
                                         ": address already in use")));
  EXPECT_THAT(
      listen_on({"192.0.2.1", 0}),
      ThrowsMessage<Error>(StrEq("cannot listen on 192.0.2.1:0: cannot assign requested address")));
  EXPECT_THAT(listen_on({"no-such-host.invalid", 0}),
              ThrowsMessage<Error>(HasSubstr("cannot listen on no-such-host.invalid:0: ")));
  EXPECT_THAT(listen_on({"", 0}), ThrowsMessage<Error>(HasSubstr("cannot listen on :0: ")));
}

TEST(Server, BindsOnlyTheGivenAddress) {
  ServiceState service;
  Server server(options(), make_handlers(service));
  server.start();
  NodeConnection other({"127.0.0.2", server.port()});
  EXPECT_THAT([&] { hello(other, "echo"); }, ThrowsMessage<Error>(HasSubstr("connection refused")));
}

TEST(Server, RestartsOnTheSamePort) {
  ServiceState service;
  ServerOptions same = options();
  for (int i = 0; i < 3; ++i) {
    Server server(same, make_handlers(service));
    server.start();
    same.address.port = server.port();
    EXPECT_EQ(hello(server, "echo"), "echo");
  }
}

// Captures log output for the lifetime of this object.
class LogText {
 public:
  LogText()
      : before_(spdlog::default_logger()),
        sink_(std::make_shared<spdlog::sinks::ostream_sink_mt>(text_)) {
    spdlog::set_default_logger(std::make_shared<spdlog::logger>("test", sink_));
  }
  ~LogText() { spdlog::set_default_logger(before_); }
  LogText(const LogText&) = delete;
  LogText& operator=(const LogText&) = delete;
  // Must not be called while other threads are logging.
  [[nodiscard]] std::string text() const { return text_.str(); }

 private:
  std::ostringstream text_;
  std::shared_ptr<spdlog::logger> before_;
  std::shared_ptr<spdlog::sinks::ostream_sink_mt> sink_;
};

// Returns the server's log for a client that sends `bytes` and then disconnects, optionally after
// waiting to be rejected.
std::string log_for_input(const std::string& bytes, bool awaits_refusal) {
  const LogText log;
  ServiceState service;
  Server server(options(), make_handlers(service));
  server.start();
  {
    RawPeer peer(address_of(server));
    peer.send(bytes);
    EXPECT_TRUE(!awaits_refusal || peer.closed_within(kLongTimeout));
  }
  EXPECT_TRUE(eventually([&] { return server.clients() == 0; }));
  EXPECT_TRUE(server.stop());
  return log.text();
}

TEST(Server, WarnsAboutProtocolViolations) {
  for (const std::string& bytes : {big_endian(0x7fffffff, 4),
                                   big_endian(0, 4),
                                   frame(std::string(40, 'x')),
                                   frame(hello_request("echo").substr(4) + "more")}) {
    // Retry, because earlier tests may have used up this second's log rate limit.
    EXPECT_TRUE(eventually([&] {
      return log_for_input(bytes, true).find("warning] refused 127.0.0.1:") != std::string::npos;
    }));
  }
}

TEST(Server, DoesNotWarnAboutDisconnects) {
  const std::string call = hello_request("echo");
  for (const std::string& bytes : {std::string(), call.substr(0, 2), call.substr(0, 20), call}) {
    EXPECT_EQ(log_for_input(bytes, false), "") << bytes.size();
  }
}

TEST(Server, TimesOutTrickledFrame) {
  ServiceState service;
  ServerOptions strict = options();
  strict.frame_deadline = 2 * kShortTimeout;
  Server server(strict, make_handlers(service));
  server.start();
  RawPeer peer(address_of(server));
  peer.send(hello_request("echo"));
  peer.receive_frame();
  const auto start = steady_clock::now();
  for (const char byte : hello_request(std::string(10'000, 'x'))) {
    if (!peer.send({&byte, 1}) || peer.closed_within(milliseconds(10))) {
      break;
    }
  }
  EXPECT_GE(steady_clock::now() - start, 2 * kShortTimeout);
  EXPECT_EQ(service.calls, 1);
}

TEST(Server, ExtendsDeadlineOnlyWhileTransferProgresses) {
  ServiceState service;
  ServerOptions strict = options();
  strict.frame_deadline = milliseconds(1000);
  Server server(strict, make_handlers(service));
  server.start();
  // Build the messages first: under a sanitizer this takes long enough to look like a stall.
  const std::string text(7 << 20, 'x');
  const std::string call = hello_request(text);
  const std::size_t response = hello_response(text).size();
  RawPeer peer(address_of(server));
  ASSERT_TRUE(peer.send_slowly(call, 64 << 10));
  EXPECT_EQ(peer.receive_slowly(response).size(), response);
  ASSERT_TRUE(peer.send(std::string_view(call).substr(0, call.size() - 1)));
  EXPECT_TRUE(peer.closed_within(kLongTimeout / 2)) << "earlier progress must not excuse a stall";
}

TEST(Server, TimesOutBelowMinimumThroughput) {
  ServiceState service;
  ServerOptions strict = options();
  strict.frame_deadline = milliseconds(2000);
  Server server(strict, make_handlers(service));
  server.start();
  RawPeer peer(address_of(server));
  EXPECT_FALSE(peer.send_slowly(hello_request(std::string(100'000, 'x')), 200));
}

TEST(Server, TimesOutWaitingForFirstRequest) {
  ServiceState service;
  ServerOptions strict = options();
  strict.frame_deadline = kShortTimeout;
  Server server(strict, make_handlers(service));
  server.start();
  RawPeer peer(address_of(server));
  EXPECT_TRUE(peer.closed_within(20 * kShortTimeout));
}

TEST(Server, DisconnectsClientThatDoesNotRead) {
  ServiceState service;
  ServerOptions strict = options();
  strict.frame_deadline = kShortTimeout;
  Server server(strict, make_handlers(service));
  server.start();
  const std::string large = hello_request(std::string(kFrameBytesMax / 2, 'x'));
  RawPeer peer(address_of(server));
  while (peer.send(large)) {
  }
  EXPECT_TRUE(eventually([&] { return server.clients() == 0; }));
  EXPECT_EQ(hello(server, "echo"), "echo");
}

TEST(Server, ReleasesThreadsAndDescriptors) {
  ServiceState service;
  Server server(options(), make_handlers(service));
  server.start();
  hello(server, "echo");
  ASSERT_TRUE(eventually([&] { return server.clients() == 0; }));
  const int threads = thread_count();
  const int descriptors = descriptor_count();
  for (int i = 0; i < 300; ++i) {
    EXPECT_EQ(hello(server, "echo"), "echo");
  }
  {
    std::vector<RawPeer> peers;
    peers.reserve(100);
    for (int i = 0; i < 100; ++i) {
      peers.emplace_back(address_of(server));
    }
    ASSERT_TRUE(eventually([&] { return server.clients() == 100; }));
  }
  EXPECT_TRUE(eventually([&] {
    return thread_count() <= threads && descriptor_count() <= descriptors;
  })) << thread_count()
      << " threads, " << descriptor_count() << " descriptors";
}

TEST(ServerStop, ClosesIdleConnectionsImmediately) {
  ServiceState service;
  ServerOptions patient = options();
  patient.drain_timeout = kEndlessTimeout;
  patient.idle_timeout = kEndlessTimeout;
  Server server(patient, make_handlers(service));
  server.start();
  std::vector<RawPeer> peers;
  for (int i = 0; i < 20; ++i) {
    peers.emplace_back(address_of(server));
    peers.back().send(hello_request("echo"));
    peers.back().receive_frame();
  }
  EXPECT_TRUE(server.stop());
  for (RawPeer& peer : peers) {
    EXPECT_TRUE(peer.closed_within(kShortTimeout));
  }
}

TEST(ServerStop, DrainsActiveCallsAndRejectsNewCalls) {
  ServiceState service;
  Server server(options(), make_handlers(service));
  server.start();
  RawPeer peer(address_of(server));
  peer.send(hello_request("wait") + hello_request("echo"));
  service.gate.await_arrivals(1);
  auto stopped = std::async(std::launch::async, [&] { return server.stop(); });
  NodeConnection late(address_of(server));
  int before_the_stop = 0;
  ASSERT_TRUE(eventually([&] {
    try {
      hello(late, "echo", kShortTimeout);
      ++before_the_stop;
      return false;
    } catch (const Error&) {
      return true;
    }
  }));
  service.gate.open();
  EXPECT_THAT(peer.receive_frame(), HasSubstr("wait"));
  EXPECT_TRUE(stopped.get());
  EXPECT_EQ(service.calls, 1 + before_the_stop);
}

TEST(ServerStop, DetachesStuckHandler) {
  ServiceState service;
  ServerOptions brief = options();
  brief.drain_timeout = kShortTimeout;
  auto handlers = make_handlers(service);
  const std::weak_ptr<apache::thrift::TProcessorFactory> alive = handlers;
  auto server = std::make_unique<Server>(brief, std::move(handlers));
  server->start();
  auto call = std::async(std::launch::async, [address = address_of(*server)] {
    NodeConnection connection(address);
    return hello(connection, "wait");
  });
  service.gate.await_arrivals(1);
  EXPECT_FALSE(server->stop());
  server.reset();
  EXPECT_FALSE(alive.expired());
  service.gate.open();
  EXPECT_EQ(call.get(), "wait");
  EXPECT_TRUE(eventually([&] { return alive.expired(); }));
}

TEST(ServerStop, DisconnectsClientThatDoesNotRead) {
  ServiceState service;
  ServerOptions brief = options();
  brief.drain_timeout = kShortTimeout;
  Server server(brief, make_handlers(service));
  server.start();
  RawPeer peer(address_of(server));
  auto sending = std::async(std::launch::async, [&peer] {
    const std::string large = hello_request(std::string(kFrameBytesMax / 2, 'x'));
    while (peer.send(large)) {
    }
  });
  ASSERT_TRUE(eventually([&] { return service.calls >= 1; }));
  EXPECT_TRUE(server.stop());
}

TEST(ServerStop, IsIdempotentAndMayPrecedeStart) {
  ServiceState service;
  Server never_started(options(), make_handlers(service));
  EXPECT_TRUE(never_started.stop());
  EXPECT_TRUE(never_started.stop());
  Server started_late(options(), make_handlers(service));
  EXPECT_TRUE(started_late.stop());
  started_late.start();
  EXPECT_TRUE(started_late.stop());
  EXPECT_TRUE(started_late.stop());
}

TEST(ServerStop, WorksAtConnectionLimit) {
  ServiceState service;
  ServerOptions small = options();
  small.clients_max = 1;
  Server server(small, make_handlers(service));
  server.start();
  NodeConnection connection(address_of(server));
  hello(connection, "echo");
  EXPECT_TRUE(server.stop());
}

}  // namespace
}  // namespace gradmill::rpc::test
