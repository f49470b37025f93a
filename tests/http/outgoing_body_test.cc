#include "http/outgoing_body.h"

#include <deque>
#include <future>
#include <thread>

#include <gtest/gtest.h>

namespace gradmill::http {
namespace {

constexpr std::size_t kAnswer = 1 << 20;

class OutgoingBodyTest : public testing::Test {
 protected:
  /// An answer that has its memory, and no patience left.
  OutgoingBody& answer_to(const std::string& caller) {
    RequestRoom& room = rooms_.emplace_back(memory_, reserves_);
    room.set_caller(caller);
    return bodies_.emplace_back(std::string(kAnswer, 'x'), room, std::chrono::seconds(-1));
  }
  /// Asks for all memory; returns once it waits, which it does to the end of the test.
  void wait_for_memory(const std::string& caller, const std::string& of) {
    waiters_.push_back(std::async(std::launch::async, [this, caller] {
      return memory_->take({.bytes = 4 * kAnswer, .caller = caller},
                           ByteBudget::Clock::now() + std::chrono::minutes(1));
    }));
    while (caller == of ? !memory_->is_wanted(of) : !memory_->is_wanted_by_others(of)) {
      std::this_thread::yield();
    }
  }
  void TearDown() override { memory_->close(); }

  const std::shared_ptr<ByteBudget> memory_ = std::make_shared<ByteBudget>(4 * kAnswer);
  const RequestRoom::Reserves reserves_ = {.modest = std::make_shared<ByteBudget>(0),
                                           .disk = std::make_shared<ByteBudget>(2 * kAnswer)};
  std::deque<RequestRoom> rooms_;
  std::deque<OutgoingBody> bodies_;
  std::vector<std::future<bool>> waiters_;
};

TEST_F(OutgoingBodyTest, OneCallerFillsNotAllOfTheDiskAndIsNotCutOffForHimself) {
  OutgoingBody& first = answer_to("viewer");
  OutgoingBody& second = answer_to("viewer");
  OutgoingBody& other = answer_to("ada");
  wait_for_memory("viewer", "viewer");
  EXPECT_TRUE(first.make_way());
  EXPECT_TRUE(second.make_way());
  EXPECT_EQ(reserves_.disk->taken(), kAnswer);
  wait_for_memory("bob", "viewer");
  EXPECT_TRUE(other.make_way());
  EXPECT_EQ(other.part(kAnswer - 1, 2), "x");
  EXPECT_FALSE(second.make_way());
}

}  // namespace
}  // namespace gradmill::http
