#include "base/conditions.h"

#include <future>
#include <stdexcept>
#include <thread>

#include <gtest/gtest.h>

namespace gradmill {
namespace {

class ConditionsTest : public testing::Test {
 protected:
  /// Starts a thread that waits for the value 1000. Its predicate throws for a negative value.
  std::future<bool> start_waiter() {
    std::future<bool> waiter = std::async(std::launch::async, [this] {
      const std::thread::id own = std::this_thread::get_id();
      std::unique_lock lock(mutex_);
      return conditions_.await(lock, Conditions::Clock::now() + std::chrono::minutes(1), [&] {
        own_looks_ += std::this_thread::get_id() == own ? 1 : 0;
        return value_ < 0 ? throw std::out_of_range("negative") : value_ == 1000;
      });
    });
    while (set(0) == 0) {
      std::this_thread::yield();
    }
    return waiter;
  }
  /// Returns how often the waiting thread itself evaluated the predicate.
  int set(int value) {
    const std::lock_guard lock(mutex_);
    value_ = value;
    conditions_.check();
    return own_looks_;
  }

  std::mutex mutex_;
  Conditions conditions_;
  int value_ = 0;
  int own_looks_ = 0;
};

TEST_F(ConditionsTest, WakeOnlyWaitersWhosePredicateHolds) {
  std::future<bool> waiter = start_waiter();
  for (int value = 1; value < 1000; ++value) {
    ASSERT_EQ(set(value), 1);
    std::this_thread::yield();
  }
  set(1000);
  EXPECT_TRUE(waiter.get());
}

TEST_F(ConditionsTest, ThrowInTheThreadThatWaits) {
  std::future<bool> waiter = start_waiter();
  set(-1);
  EXPECT_THROW(waiter.get(), std::out_of_range);
}

TEST_F(ConditionsTest, EndAtTheDeadline) {
  std::unique_lock lock(mutex_);
  EXPECT_FALSE(conditions_.await(
      lock, Conditions::Clock::now() + std::chrono::milliseconds(1), [] { return false; }));
}

}  // namespace
}  // namespace gradmill
