#include "base/byte_budget.h"

#include <future>
#include <memory>
#include <thread>

#include <gtest/gtest.h>

namespace gradmill {
namespace {

using std::chrono::milliseconds;

ByteBudget::Clock::time_point in(milliseconds time) { return ByteBudget::Clock::now() + time; }

/// Makes a request on another thread, and returns once that thread is waiting.
std::future<bool> waits_for(ByteBudget& budget, std::uint64_t bytes) {
  std::future<bool> taken = std::async(
      std::launch::async, [&, bytes] { return budget.take(bytes, in(milliseconds(60'000))); });
  while (!budget.is_wanted()) {
    std::this_thread::yield();
  }
  return taken;
}

TEST(ByteBudget, ServesWaitersInFifoOrder) {
  ByteBudget budget(10);
  ASSERT_TRUE(budget.take(6, in({})));
  EXPECT_FALSE(budget.is_wanted());
  std::future<bool> first = waits_for(budget, 10);
  EXPECT_FALSE(budget.take(1, in(milliseconds(20)))) << "the oldest request does not fit yet";
  budget.release(6);
  EXPECT_TRUE(first.get());
  EXPECT_EQ(budget.taken(), 10U);
  EXPECT_FALSE(budget.is_wanted());
}

TEST(ByteBudget, PrefersRequestsThatAlreadyHoldBytes) {
  const auto budget = std::make_shared<ByteBudget>(10);
  ByteShare share(budget);
  ASSERT_TRUE(share.take(6, in({})));
  EXPECT_FALSE(share.is_wanted());
  std::future<bool> other = waits_for(*budget, 8);
  EXPECT_TRUE(share.is_wanted());
  EXPECT_FALSE(share.try_take(5)) << "never, as it holds 6";
  EXPECT_TRUE(share.take(4, in({})));
  EXPECT_FALSE(share.take(1, ByteBudget::Clock::time_point::max()));
  EXPECT_EQ(share.bytes(), 0U);
  EXPECT_TRUE(other.get());
}

/// Takes 10 bytes at a time until a request would block.
std::uint64_t all_that_comes(ByteBudget& budget, const std::string& caller) {
  std::uint64_t bytes = 0;
  while (budget.take({.bytes = 10, .caller = caller}, in({}))) {
    bytes += 10;
  }
  return bytes;
}

TEST(ByteBudget, AlwaysLeavesCapacityForANewCaller) {
  ByteBudget budget(320);
  EXPECT_EQ(all_that_comes(budget, "ann"), 160U);
  EXPECT_EQ(all_that_comes(budget, "bob"), 80U);
  EXPECT_EQ(all_that_comes(budget, "cay"), 40U);
  EXPECT_TRUE(budget.take({.bytes = 40, .caller = "dan"}, in({}))) << "the caller's only request";
  budget.release(160, "ann");
  EXPECT_EQ(all_that_comes(budget, "bob"), 40U);
}

TEST(ByteBudget, ACallerOverItsThresholdDoesNotBlockOthers) {
  ByteBudget budget(100);
  ASSERT_TRUE(budget.take({.bytes = 30, .caller = "ann"}, in({})));
  std::future<bool> more = std::async(std::launch::async, [&] {
    return budget.take({.bytes = 30, .caller = "ann"}, in(milliseconds(60'000)));
  });
  while (!budget.is_wanted("ann")) {
    std::this_thread::yield();
  }
  EXPECT_FALSE(budget.take({.bytes = 1, .caller = "ann"}, in({}))) << "in the order of her own";
  EXPECT_TRUE(budget.take({.bytes = 60, .caller = "bob"}, in({})));
  EXPECT_FALSE(budget.is_wanted("bob")) << "otherwise one caller could abort another's transfers";
  budget.release(30, "ann");
  EXPECT_TRUE(more.get());
}

TEST(ByteBudget, RejectsImpossibleRequestsWithoutWaiting) {
  ByteBudget budget(10);
  EXPECT_FALSE(budget.take(11, ByteBudget::Clock::time_point::max()));
  budget.close();
  EXPECT_FALSE(budget.take(1, ByteBudget::Clock::time_point::max()));
  EXPECT_EQ(budget.taken(), 0U);
}

}  // namespace
}  // namespace gradmill
