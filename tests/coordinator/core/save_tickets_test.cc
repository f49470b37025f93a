#include "coordinator/core/scheduler/save_tickets.h"

#include <chrono>
#include <cstdint>
#include <optional>
#include <vector>

#include <gtest/gtest.h>

namespace gradmill::coordinator {
namespace {

constexpr SaveTickets::TimePoint at(int seconds) {
  return SaveTickets::TimePoint{} + std::chrono::seconds(seconds);
}

TEST(SaveTickets, SettleInOrder) {
  SaveTickets tickets;
  tickets.await({.ticket = tickets.give(), .job = "a", .is_progress = true, .since = at(1)});
  tickets.await({.ticket = tickets.give(), .job = "b", .is_progress = true, .since = at(2)});
  tickets.give();
  tickets.await({.ticket = tickets.give(), .job = "a", .is_progress = false, .since = at(3)});
  EXPECT_EQ(tickets.waits_since("b"), at(2));

  const std::vector<SaveTickets::Pending> settled = tickets.settle(3);
  ASSERT_EQ(settled.size(), 2U) << "nobody awaits the third one";
  EXPECT_EQ(settled.back().job, "b");
  EXPECT_TRUE(tickets.is_settled(3));
  EXPECT_TRUE(tickets.settle(3).empty());
  EXPECT_EQ(tickets.last_settled(), 3U);
  EXPECT_EQ(tickets.waits_since("a"), std::nullopt) << "a change of state is no progress";
  EXPECT_FALSE(tickets.is_settled(4));
  EXPECT_EQ(tickets.last(), 4U);
}

}  // namespace
}  // namespace gradmill::coordinator
