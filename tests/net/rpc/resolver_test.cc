// Tests calls by host name while DNS is slow, unavailable or changing.
#include "net/rpc/resolver.h"

#include <future>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/error.h"
#include "support.h"

namespace gradmill::rpc::test {
namespace {

// Runs a server with the host name "box". Lookups block until the test supplies a result.
class ResolverTest : public testing::Test {
 protected:
  // Shared with the threads of lookups, which may outlive the test.
  struct NameServer {
    std::mutex mutex;
    std::condition_variable changed;
    std::optional<Resolver::Result> result;  // Lookups block while this is unset.
    std::atomic<int> lookups = 0;
  };

  ResolverTest() { server_.start(); }
  ~ResolverTest() override { set_lookup_result(Resolver::Result{{}, "over"}); }

  void set_lookup_result(std::optional<Resolver::Result> result) {
    const std::scoped_lock lock(names_->mutex);
    names_->result = std::move(result);
    names_->changed.notify_all();
  }

  // Calls on a new connection. Returns "echo", or the error message without its address prefix.
  std::string call_on_new_connection(milliseconds deadline = kLongTimeout) {
    const Address box{"box", server_.port()};
    NodeConnection connection(box, {.interrupt = interrupt_, .resolver = resolver_});
    try {
      return hello(connection, "echo", deadline);
    } catch (const Error& error) {
      return std::string(error.what()).substr(box.text().size() + 2);
    }
  }

  const Resolver::Result here_{{"127.0.0.1"}};
  const std::shared_ptr<NameServer> names_ = std::make_shared<NameServer>();
  const std::shared_ptr<Interrupt> interrupt_ = std::make_shared<Interrupt>();
  const std::shared_ptr<Resolver> resolver_ =
      std::make_shared<Resolver>([names = names_](const std::string& /*name*/) {
        std::unique_lock lock(names->mutex);
        ++names->lookups;
        names->changed.wait(lock, [&] { return names->result.has_value(); });
        return names->result.value_or(Resolver::Result{});
      });
  ServiceState service_;
  Server server_{options(), make_handlers(service_)};
};

TEST_F(ResolverTest, InterruptCancelsWaitForLookup) {
  auto call = std::async(std::launch::async, [&] { return call_on_new_connection(); });
  EXPECT_TRUE(eventually([&] { return names_->lookups == 1; }));
  interrupt_->trigger();
  EXPECT_EQ(call.get(), "the call was interrupted");
}

TEST_F(ResolverTest, DeadlineExcludesLookupTime) {
  constexpr milliseconds kDeadline{2'000};
  auto call = std::async(std::launch::async, [&] { return call_on_new_connection(kDeadline); });
  EXPECT_EQ(call.wait_for(kDeadline + kShortTimeout), std::future_status::timeout);
  set_lookup_result(here_);
  EXPECT_EQ(call.get(), "echo");
}

TEST_F(ResolverTest, ReportsDescriptorShortageAsLocalError) {
  set_lookup_result(
      Resolver::Result{{}, "too many open files", Resolver::FailureKind::kOutOfResources});
  EXPECT_THROW(static_cast<void>(resolver_->resolve_host({"box", 1}, *interrupt_)), OutOfResources);
}

TEST_F(ResolverTest, UsesCachedAddressDuringDnsOutage) {
  set_lookup_result(here_);
  ASSERT_EQ(call_on_new_connection(), "echo");
  set_lookup_result(Resolver::Result{{}, "temporary failure"});
  EXPECT_EQ(call_on_new_connection(), "echo");
  set_lookup_result(std::nullopt);
  for (int i = 0; i < 5; ++i) {
    EXPECT_EQ(call_on_new_connection(), "echo");
  }
  EXPECT_LE(names_->lookups, 3);  // The last five calls share one pending lookup.
}

TEST_F(ResolverTest, FollowsAddressChangesAndForgetsUnknownNames) {
  set_lookup_result(Resolver::Result{{"127.0.0.2"}});
  EXPECT_EQ(call_on_new_connection(), "connection refused");
  set_lookup_result(here_);
  EXPECT_TRUE(eventually([&] { return call_on_new_connection() == "echo"; }));
  set_lookup_result(Resolver::Result{{}, "unknown name", Resolver::FailureKind::kUnknownHost});
  EXPECT_TRUE(eventually([&] { return call_on_new_connection() == "unknown name"; }));
}

}  // namespace
}  // namespace gradmill::rpc::test
