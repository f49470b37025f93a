#include "net/rpc/spin_wait.h"

#include <chrono>
#include <memory>
#include <stdexcept>
#include <utility>

#include <gtest/gtest.h>

#include "net/rpc/closed_by_server.h"
#include "net/rpc/connection.h"
#include "net/rpc/server.h"
#include "support.h"

namespace gradmill::rpc::test {
namespace {

using std::chrono::seconds;

TEST(SpinWait, SucceedsWithinTimeLimit) {
  SpinWait spin(seconds(60));
  int asked = 0;
  EXPECT_TRUE(spin.spin_until([&] { return ++asked == 1000; }));
  EXPECT_EQ(asked, 1000);
}

TEST(SpinWait, StopsAtTimeLimit) {
  TimePoint now;
  SpinWait spin(milliseconds(2), [&] { return now; });
  EXPECT_FALSE(spin.spin_until([&] {
    now += milliseconds(1);
    return false;
  }));
  EXPECT_EQ(now, TimePoint(milliseconds(2)));
}

TEST(SpinWait, AllowsOneSpinningThread) {
  SpinWait spin(seconds(60));
  EXPECT_TRUE(spin.spin_until([&] {
    EXPECT_FALSE(spin.spin_until([] { return true; })) << "another caller is already spinning";
    return true;
  }));
  EXPECT_TRUE(spin.spin_until([] { return true; }));
}

TEST(SpinWait, RemainsUsableAfterAnException) {
  SpinWait spin(seconds(60));
  const auto fail = []() -> bool { throw std::runtime_error("failed"); };
  EXPECT_THROW(static_cast<void>(spin.spin_until(fail)), std::runtime_error);
  EXPECT_TRUE(spin.spin_until([] { return true; }));
}

TEST(SpinWait, BacksOffAfterRepeatedMisses) {
  SpinWait spin(std::chrono::nanoseconds(1));
  int tried = 0;
  const auto try_it = [&] {
    bool was_asked = false;
    static_cast<void>(spin.spin_until([&] {
      was_asked = true;
      return false;
    }));
    tried += was_asked ? 1 : 0;
  };
  for (int times = 0; times < 16 + 64 * 3; ++times) {
    try_it();
  }
  EXPECT_EQ(tried, 16 + 3);
  int until_found = 0;
  while (!spin.spin_until([] { return true; })) {
    ++until_found;
  }
  EXPECT_LT(until_found, 64);
  EXPECT_TRUE(spin.spin_until([] { return true; })) << "a success resets the backoff";
}

TEST(SpinWait, BacksOffAfterBeingDescheduled) {
  TimePoint now;
  SpinWait spin(milliseconds(200), [&] { return now; });
  bool has_yielded = false;
  EXPECT_TRUE(spin.spin_until([&] {
    if (has_yielded) {
      now += milliseconds(210);  // Simulates being descheduled.
    }
    return std::exchange(has_yielded, true);
  }));
  EXPECT_FALSE(spin.spin_until([] { return true; }));
}

TEST(SpinWait, DoesNotAffectResponses) {
  ServiceState service;
  Server server(options(), make_handlers(service));
  server.start();
  for (const auto limit : {std::chrono::nanoseconds(1), std::chrono::nanoseconds(seconds(1))}) {
    ConnectionOptions spinning;
    spinning.spin = std::make_shared<SpinWait>(limit);
    NodeConnection connection({"127.0.0.1", server.port()}, spinning);
    for (int call = 0; call < 100; ++call) {
      EXPECT_EQ(hello(connection, "echo"), "echo");
    }
    EXPECT_EQ(connection.traffic().received, 100 * hello_response("echo").size());
    const std::string large(100'000, 'x');
    EXPECT_EQ(hello(connection, large), large);
    EXPECT_THROW(hello(connection, "runtime_error"), ClosedByServer);
  }
}

}  // namespace
}  // namespace gradmill::rpc::test
