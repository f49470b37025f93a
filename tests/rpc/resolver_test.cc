// Calls to a peer by its name while the name server is slow, silent or of another mind.
#include "rpc/resolver.h"

#include <future>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/error.h"
#include "support.h"

namespace gradmill::rpc::test {
namespace {

// A server by the name "box", whose lookups wait for the test to answer them.
class NamedPeer : public testing::Test {
 protected:
  // Shared with the threads of lookups, which may outlive the test.
  struct NameServer {
    std::mutex mutex;
    std::condition_variable changed;
    std::optional<Resolver::Answer> answer;  // Nothing: it is silent.
    std::atomic<int> questions = 0;
  };

  NamedPeer() { server_.start(); }
  ~NamedPeer() override { answer_with(Resolver::Answer{{}, "over"}); }

  void answer_with(std::optional<Resolver::Answer> answer) {
    const std::scoped_lock lock(names_->mutex);
    names_->answer = std::move(answer);
    names_->changed.notify_all();
  }

  // "echo", or the error of a call on a new connection, without the address.
  std::string call_anew(milliseconds deadline = kAmple) {
    const Address box{"box", server_.port()};
    NodeConnection connection(box, {.interrupt = interrupt_, .resolver = resolver_});
    try {
      return hello(connection, "echo", deadline);
    } catch (const Error& error) {
      return std::string(error.what()).substr(box.text().size() + 2);
    }
  }

  const Resolver::Answer here_{{"127.0.0.1"}};
  const std::shared_ptr<NameServer> names_ = std::make_shared<NameServer>();
  const std::shared_ptr<Interrupt> interrupt_ = std::make_shared<Interrupt>();
  const std::shared_ptr<Resolver> resolver_ =
      std::make_shared<Resolver>([names = names_](const std::string& /*name*/) {
        std::unique_lock lock(names->mutex);
        ++names->questions;
        names->changed.wait(lock, [&] { return names->answer.has_value(); });
        return names->answer.value_or(Resolver::Answer{});
      });
  World world_;
  Server server_{options(), make_handlers(world_)};
};

TEST_F(NamedPeer, IsNotWaitedForOnceTheCallIsInterrupted) {
  auto call = std::async(std::launch::async, [&] { return call_anew(); });
  EXPECT_TRUE(eventually([&] { return names_->questions == 1; }));
  interrupt_->trigger();
  EXPECT_EQ(call.get(), "the call was interrupted");
}

TEST_F(NamedPeer, IsReachedThoughItsFirstLookupTakesLongerThanTheCallMay) {
  constexpr milliseconds kDeadline{2'000};
  auto call = std::async(std::launch::async, [&] { return call_anew(kDeadline); });
  EXPECT_EQ(call.wait_for(kDeadline + kShort), std::future_status::timeout);
  answer_with(here_);
  EXPECT_EQ(call.get(), "echo");
}

TEST_F(NamedPeer, IsNotBlamedIfDescriptorsAreWantingForTheLookup) {
  answer_with(Resolver::Answer{{}, "too many open files", Resolver::Lack::kResources});
  EXPECT_THROW(static_cast<void>(resolver_->ips_of({"box", 1}, *interrupt_)), OutOfResources);
}

TEST_F(NamedPeer, IsReachedAtItsLastAddressWhileTheNameServerFails) {
  answer_with(here_);
  ASSERT_EQ(call_anew(), "echo");
  answer_with(Resolver::Answer{{}, "temporary failure"});
  EXPECT_EQ(call_anew(), "echo");
  answer_with(std::nullopt);
  for (int i = 0; i < 5; ++i) {
    EXPECT_EQ(call_anew(), "echo");
  }
  EXPECT_LE(names_->questions, 3);  // One thread waits for all.
}

TEST_F(NamedPeer, IsFollowedWhenItMovesAndForgottenWhenItsNameIsGone) {
  answer_with(Resolver::Answer{{"127.0.0.2"}});
  EXPECT_EQ(call_anew(), "connection refused");
  answer_with(here_);
  EXPECT_TRUE(eventually([&] { return call_anew() == "echo"; }));
  answer_with(Resolver::Answer{{}, "unknown name", Resolver::Lack::kSuchAName});
  EXPECT_TRUE(eventually([&] { return call_anew() == "unknown name"; }));
}

}  // namespace
}  // namespace gradmill::rpc::test
