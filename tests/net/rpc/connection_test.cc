// Tests the error handling, deadlines and retries of Connection.
#include "net/rpc/connection.h"

#include <signal.h>
#include <unistd.h>

#include <future>
#include <thread>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/wait.h>

#include "base/error.h"
#include "net/rpc/connect.h"
#include "support.h"

namespace gradmill::rpc::test {
namespace {

using testing::HasSubstr;

// The error of a call to hello, and how long it took.
struct Failure {
  ErrorCode code;
  std::string message;
  milliseconds took;
  bool refused = false;
};

Failure failure_of(NodeConnection& connection,
                   const std::string& behaviour,
                   milliseconds deadline) {
  const auto start = std::chrono::steady_clock::now();
  try {
    hello(connection, behaviour, deadline);
  } catch (const Error& error) {
    return {error.code(),
            error.what(),
            std::chrono::duration_cast<milliseconds>(std::chrono::steady_clock::now() - start),
            dynamic_cast<const ConnectionRefused*>(&error) != nullptr};
  }
  return {ErrorCode::kFailed, "no failure", {}};
}

// A listener whose backlog is full, so that further connection attempts hang.
class FullListener {
 public:
  FullListener() {
    try {
      for (;;) {
        waiting_.emplace_back(connect_to(address(), {address().host}, kShortTimeout, nullptr));
      }
    } catch (const Error&) {  // The backlog is full.
    }
  }
  [[nodiscard]] Address address() const { return listener_.address(); }

 private:
  RawListener listener_{0};
  std::vector<RawPeer> waiting_;
};

TEST(Connection, ReportsConnectionRefused) {
  const Address nobody = RawListener().address();
  NodeConnection connection(nobody);
  const Failure failure = failure_of(connection, "echo", kLongTimeout);
  EXPECT_EQ(failure.code, ErrorCode::kUnreachable);
  EXPECT_EQ(failure.message, nobody.text() + ": connection refused");
  EXPECT_TRUE(failure.refused);
}

TEST(Connection, ReportsConnectionRefusedForHostName) {
  NodeConnection connection({"localhost", RawListener().address().port});
  EXPECT_TRUE(failure_of(connection, "echo", kLongTimeout).refused);
}

TEST(Connection, DistinguishesOtherFailuresFromRefusal) {
  RawListener silent;
  NodeConnection no_response(silent.address());
  EXPECT_FALSE(failure_of(no_response, "echo", kShortTimeout).refused);
  const FullListener full;
  NodeConnection no_connection(full.address(), {kShortTimeout});
  EXPECT_FALSE(failure_of(no_connection, "echo", kLongTimeout).refused);
  NodeConnection no_host({"no-such-host.invalid", 1});
  EXPECT_FALSE(failure_of(no_host, "echo", kLongTimeout).refused);
}

TEST(Connection, CountsBytesAcrossReconnects) {
  RawListener listener;
  const std::string request = hello_request("echo");
  const std::string response = hello_response("x");
  const auto script = std::async(std::launch::async, [&] {
    for (int i = 0; i < 2; ++i) {
      RawPeer peer = listener.accept();
      EXPECT_EQ(peer.receive_frame().size(), request.size());
      peer.send(response);
      EXPECT_TRUE(peer.closed_within(kLongTimeout));
    }
  });
  NodeConnection connection(listener.address());
  EXPECT_EQ(connection.traffic().sent, 0U);
  for (const unsigned calls : {1U, 2U}) {
    hello(connection, "echo");
    connection.drop();
    EXPECT_EQ(connection.traffic().sent, calls * request.size());
    EXPECT_EQ(connection.traffic().received, calls * response.size());
  }
}

TEST(Connection, ReportsUnknownHost) {
  NodeConnection connection({"no-such-host.invalid", 1});
  const Failure failure = failure_of(connection, "echo", kLongTimeout);
  EXPECT_EQ(failure.code, ErrorCode::kUnreachable);
  EXPECT_THAT(failure.message, testing::StartsWith("no-such-host.invalid:1: "));
  EXPECT_THAT(failure.message, testing::Not(HasSubstr("\n")));
}

TEST(Connection, ResolvesHostName) {
  ServiceState service;
  Server server(options(), make_handlers(service));
  server.start();
  NodeConnection connection({"localhost", server.port()});
  EXPECT_EQ(hello(connection, "echo"), "echo");
}

TEST(Connection, EnforcesConnectTimeout) {
  const FullListener full;
  NodeConnection connection(full.address(), {kShortTimeout});
  const Failure failure = failure_of(connection, "echo", kLongTimeout);
  EXPECT_EQ(failure.code, ErrorCode::kUnreachable);
  EXPECT_EQ(failure.message, full.address().text() + ": no connection within 150 ms");
  EXPECT_GE(failure.took, kShortTimeout);
}

TEST(Connection, DeadlineIncludesConnecting) {
  const FullListener full;
  NodeConnection connection(full.address(), {kEndlessTimeout});
  const Failure failure = failure_of(connection, "echo", kShortTimeout);
  EXPECT_THAT(failure.message, HasSubstr("no connection within"));
  EXPECT_GE(failure.took, kShortTimeout);
}

TEST(Connection, TimesOutWaitingForResponse) {
  RawListener silent;
  NodeConnection connection(silent.address());
  const Failure failure = failure_of(connection, "echo", kShortTimeout);
  EXPECT_EQ(failure.code, ErrorCode::kUnreachable);
  EXPECT_EQ(failure.message, silent.address().text() + ": no response within 150 ms");
  EXPECT_GE(failure.took, kShortTimeout);
  EXPECT_FALSE(connection.is_open());
}

TEST(Connection, DeadlineExcludesProcessSuspension) {
  constexpr milliseconds kDeadline{1000};
  for (const bool responses : {true, false}) {
    RawListener listener;
    const pid_t caller = ::fork();
    if (caller == 0) {
      NodeConnection connection(listener.address());
      const Failure failure = failure_of(connection, "echo", kDeadline);
      ::_exit(failure.message == "no failure" ? 0 : failure.took < 3 * kDeadline ? 1 : 2);
    }
    RawPeer peer = listener.accept();
    EXPECT_EQ(peer.receive_frame(), hello_request("echo"));
    int status = 0;
    ::kill(caller, SIGSTOP);
    ASSERT_EQ(::waitpid(caller, &status, WUNTRACED), caller);
    std::this_thread::sleep_for(2 * kDeadline);  // The stopped process cannot signal its deadline.
    if (responses) {
      peer.send(hello_response("echo"));
    }
    ::kill(caller, SIGCONT);
    ASSERT_EQ(::waitpid(caller, &status, 0), caller);
    EXPECT_EQ(WEXITSTATUS(status), responses ? 0 : 2)
        << "the deadline restarts once after the process resumes";
  }
}

TEST(Connection, TimesOutIfServerDoesNotRead) {
  RawListener silent;
  NodeConnection connection(silent.address());
  const Failure failure =
      failure_of(connection, std::string(kFrameBytesMax / 2, 'x'), kShortTimeout);
  EXPECT_EQ(failure.message, silent.address().text() + ": no response within 150 ms");
}

TEST(Connection, ProgressExtendsDeadlineOnSlowNetwork) {
  const std::string text(7 << 20, 'x');
  // Build the messages first: under a sanitizer this takes long enough to look like a stall.
  const std::size_t call = hello_request(text).size();
  const std::string response = hello_response(text);
  RawListener listener;
  const std::jthread server([&] {
    RawPeer peer = listener.accept();
    const std::string received = peer.receive_slowly(call);
    peer.send_slowly(response, 64 << 10);
    EXPECT_EQ(received.size(), call);
  });
  NodeConnection connection(listener.address());
  EXPECT_EQ(failure_of(connection, text, milliseconds(1000)).message, "no failure");
}

TEST(Connection, DiscardsLateResponse) {
  ServiceState service;
  Server server(options(), make_handlers(service));
  server.start();
  NodeConnection connection(address_of(server));
  EXPECT_THAT(failure_of(connection, "wait", kShortTimeout).message,
              HasSubstr("no response within"));
  service.gate.open();
  for (int i = 0; i < 20; ++i) {
    EXPECT_EQ(hello(connection, "mine"), "mine");
  }
}

TEST(Connection, ReconnectsAfterServerIdleTimeout) {
  ServiceState service;
  ServerOptions impatient = options();
  impatient.idle_timeout = milliseconds(50);
  Server server(impatient, make_handlers(service));
  server.start();
  int hooks = 0;
  NodeConnection connection(address_of(server), {}, [&](wire::NodeServiceClient&) { ++hooks; });
  EXPECT_EQ(hello(connection, "echo"), "echo");
  ASSERT_TRUE(eventually([&] { return server.clients() == 0; }));
  EXPECT_TRUE(connection.is_open());
  EXPECT_EQ(hello(connection, "echo"), "echo");
  EXPECT_EQ(service.connections, 2);
  EXPECT_EQ(service.calls, 2);
  EXPECT_EQ(hooks, 2);
}

// The server closes the idle connection just as the request arrives.
TEST(Connection, RetriesIfReusedConnectionCloses) {
  RawListener listener;
  const auto script = std::async(std::launch::async, [&listener] {
    {
      RawPeer first = listener.accept();
      first.receive_frame();
      first.send(hello_response("first"));
      first.receive_frame();
    }
    RawPeer second = listener.accept();
    second.receive_frame();
    second.send(hello_response("second"));
  });
  NodeConnection connection(listener.address());
  EXPECT_EQ(hello(connection, "echo"), "first");
  EXPECT_EQ(hello(connection, "echo"), "second");
}

TEST(Connection, RetriesNoMoreThanOnce) {
  RawListener listener;
  const auto script = std::async(std::launch::async, [&listener] {
    {
      RawPeer first = listener.accept();
      first.receive_frame();
      first.send(hello_response("first"));
      first.receive_frame();
    }
    listener.accept().receive_frame();
  });
  NodeConnection connection(listener.address());
  EXPECT_EQ(hello(connection, "echo"), "first");
  EXPECT_EQ(failure_of(connection, "echo", kLongTimeout).message,
            listener.address().text() + ": closed the connection");
}

TEST(Connection, DoesNotRetryOnANewConnection) {
  RawListener listener;
  const auto script =
      std::async(std::launch::async, [&listener] { listener.accept().receive_frame(); });
  NodeConnection connection(listener.address());
  EXPECT_EQ(failure_of(connection, "echo", kLongTimeout).message,
            listener.address().text() + ": closed the connection");
}

TEST(Connection, ReportsOrdinaryCloseAfterEarlierHello) {
  RawListener listener;
  const auto script = std::async(std::launch::async, [&listener] {
    {
      RawPeer first = listener.accept();
      first.receive_frame();
      first.send(hello_response("hook"));
      first.receive_frame();
      first.send(hello_response("first"));
    }
    listener.accept();
  });
  NodeConnection connection(listener.address(), {}, [](wire::NodeServiceClient& client) {
    wire::HelloResponse response;
    client.hello(response, {});
  });
  EXPECT_EQ(hello(connection, "echo"), "first");
  EXPECT_EQ(failure_of(connection, "echo", kLongTimeout).message,
            listener.address().text() + ": closed the connection");
}

TEST(Connection, DoesNotRetryAfterPartialResponse) {
  RawListener listener;
  const auto script = std::async(std::launch::async, [&listener] {
    RawPeer peer = listener.accept();
    peer.receive_frame();
    peer.send(hello_response("first"));
    peer.receive_frame();
    peer.send(hello_response("second").substr(0, 1));
  });
  NodeConnection connection(listener.address());
  EXPECT_EQ(hello(connection, "echo"), "first");
  EXPECT_EQ(failure_of(connection, "echo", kLongTimeout).message,
            listener.address().text() + ": closed the connection");
}

TEST(Connection, ReportsConnectionRefusedAfterServerStops) {
  ServiceState service;
  auto server = std::make_unique<Server>(options(), make_handlers(service));
  server->start();
  NodeConnection connection(address_of(*server));
  hello(connection, "echo");
  server.reset();
  const Failure failure = failure_of(connection, "echo", kLongTimeout);
  EXPECT_EQ(failure.message, connection.address().text() + ": connection refused");
  EXPECT_TRUE(failure.refused);
}

TEST(ConnectionInterrupt, CancelsCurrentAndLaterCalls) {
  ServiceState service;
  Server server(options(), make_handlers(service));
  server.start();
  NodeConnection connection(address_of(server));
  auto call = std::async(std::launch::async,
                         [&] { return failure_of(connection, "wait", kEndlessTimeout); });
  service.gate.await_arrivals(1);
  connection.interrupt();
  for (const Failure& failure : {call.get(), failure_of(connection, "echo", kLongTimeout)}) {
    EXPECT_EQ(failure.code, ErrorCode::kUnavailable);
    EXPECT_EQ(failure.message, connection.address().text() + ": the call was interrupted");
  }
  service.gate.open();
}

TEST(ConnectionInterrupt, CancelsConnecting) {
  const FullListener full;
  NodeConnection connection(full.address(), {kLongTimeout});
  auto call =
      std::async(std::launch::async, [&] { return failure_of(connection, "echo", kLongTimeout); });
  EXPECT_EQ(call.wait_for(milliseconds(30)), std::future_status::timeout);
  connection.interrupt();
  EXPECT_EQ(call.get().code, ErrorCode::kUnavailable);
}

TEST(ConnectionInterrupt, MayBeSharedByManyConnections) {
  ServiceState service;
  Server server(options(), make_handlers(service));
  server.start();
  const auto interrupt = std::make_shared<Interrupt>();
  std::vector<std::future<Failure>> calls;
  calls.reserve(4);
  for (int i = 0; i < 4; ++i) {
    calls.push_back(std::async(std::launch::async, [&] {
      NodeConnection connection(address_of(server), {kConnectTimeout, interrupt});
      return failure_of(connection, "wait", kLongTimeout);
    }));
  }
  service.gate.await_arrivals(4);
  interrupt->trigger();
  for (auto& call : calls) {
    EXPECT_EQ(call.get().code, ErrorCode::kUnavailable);
  }
  service.gate.open();
}

}  // namespace
}  // namespace gradmill::rpc::test
