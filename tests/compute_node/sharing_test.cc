// What coordinators that share a node may take from each other.
#include <chrono>
#include <string>

#include <gtest/gtest.h>

#include "base/error.h"
#include "compute_node/worker/fence_table.h"
#include "compute_node/worker/slot_turns.h"

namespace gradmill::node {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

const TimePoint kStart = TimePoint{} + std::chrono::hours(1);

/// An offer: whether it gets a slot.
bool admit(SlotTurns& turns, const std::string& coordinator, bool has_slot, TimePoint now) {
  const bool is_admitted = has_slot && turns.is_turn_of(coordinator, 1, now);
  if (is_admitted) {
    turns.served(coordinator, now);
  } else {
    turns.waits(coordinator, now);
  }
  return is_admitted;
}

TEST(SlotTurns, WhoeverFindsNoSlotForLongGetsTheNextOne) {
  SlotTurns turns;
  // "busy" always has an offer ready; "rare" asks again after its pauses, and finds no slot.
  for (int n = 0; n <= 3; ++n) {
    EXPECT_FALSE(admit(turns, "rare", false, kStart + n * milliseconds(500)));
  }
  const TimePoint free = kStart + milliseconds(1600);
  EXPECT_FALSE(admit(turns, "busy", true, free));
  EXPECT_TRUE(admit(turns, "rare", true, free + milliseconds(400)));
  EXPECT_TRUE(admit(turns, "busy", true, free + milliseconds(500))) << "it has had its turn";
}

TEST(SlotTurns, NoSlotIsKeptForShortWaitsNorForThoseWhoAskNoMore) {
  SlotTurns turns;
  EXPECT_FALSE(admit(turns, "rare", false, kStart));
  EXPECT_TRUE(admit(turns, "busy", true, kStart + milliseconds(900)));
  EXPECT_FALSE(admit(turns, "rare", false, kStart + milliseconds(1000)));
  EXPECT_FALSE(admit(turns, "busy", true, kStart + milliseconds(1100)));
  EXPECT_TRUE(admit(turns, "busy", true, kStart + seconds(3)));
}

TEST(SlotTurns, WhoeverFindsASlotButNoRoomKeepsItsPlace) {
  SlotTurns turns;
  turns.waits("rare", kStart);
  EXPECT_TRUE(turns.is_turn_of("rare", 1, kStart + milliseconds(1100)));
  turns.waits_for_room("rare", kStart + milliseconds(1100));
  EXPECT_FALSE(turns.is_turn_of("busy", 8, kStart + milliseconds(1200)));
  EXPECT_TRUE(turns.is_turn_of("rare", 1, kStart + milliseconds(1200)));
}

/// A coordinator that wants `wanted` slots all the time, but for a pause after each task.
struct Sharer {
  std::string name;
  milliseconds task;
  std::size_t wanted = 1;
  std::vector<TimePoint> ends{};
  TimePoint asks_at = kStart;
  milliseconds backoff{50};
  std::size_t of_others = 0;  ///< As it heard last.
  double slots = 0;           ///< The mean of those that it had.
};

/// Ten minutes at a node of `slots`, in steps of a millisecond.
void share(std::size_t slots, std::vector<Sharer>& sharers) {
  constexpr int kSteps = 600'000;
  SlotTurns turns;
  std::size_t free = slots;
  for (TimePoint now = kStart; now < kStart + milliseconds(kSteps); now += milliseconds(1)) {
    for (Sharer& one : sharers) {
      for (std::size_t n = std::erase(one.ends, now); n > 0; --n, ++free) {
        turns.ended(one.name, one.task, now);
        one.asks_at = now + milliseconds(2);
      }
      if ((now - kStart) % seconds(1) == milliseconds(333)) {
        one.of_others = turns.slots_of_others(one.name, slots, now);
      }
      while (one.asks_at <= now && one.ends.size() < std::min(one.wanted, slots - one.of_others)) {
        if (free > 0 && turns.is_turn_of(one.name, free, now)) {
          turns.served(one.name, now);
          turns.began(one.name);
          one.ends.push_back(now + one.task);
          one.backoff = milliseconds(50);
          --free;
        } else {
          turns.waits(one.name, now);
          one.asks_at = now + one.backoff;
          one.backoff = std::min(2 * one.backoff, milliseconds(900));
        }
      }
      one.slots += static_cast<double>(one.ends.size()) / kSteps;
    }
  }
}

TEST(SlotTurns, CoordinatorsShareByTimeHoweverLongTheirTasksAre) {
  for (const std::size_t slots : {1U, 2U, 3U, 8U}) {
    for (const int long_task : {300, 1500, 20'000}) {
      std::vector<Sharer> two = {{"long", milliseconds(long_task), slots},
                                 {"short", milliseconds(20), slots}};
      share(slots, two);
      for (const Sharer& one : two) {
        EXPECT_GT(one.slots, 0.25 * static_cast<double>(slots))
            << one.name << " at " << slots << " slots, tasks of " << long_task << " ms";
      }
    }
  }
}

TEST(SlotTurns, ACoordinatorThatComesLateToFewerSlotsThanCoordinatorsHasItsTurns) {
  for (const int task : {20, 1500}) {
    std::vector<Sharer> three = {
        {"a", milliseconds(1500), 2},
        {"b", milliseconds(1700), 2},
        {.name = "late", .task = milliseconds(task), .wanted = 2, .asks_at = kStart + seconds(30)}};
    share(2, three);
    for (const Sharer& one : three) {
      EXPECT_GT(one.slots, 0.3) << one.name << " beside tasks of " << task << " ms";
    }
  }
}

/// A task of the coordinator, from `from` for `taken`.
void run_task(SlotTurns& turns,
              const std::string& coordinator,
              TimePoint from,
              milliseconds taken) {
  turns.served(coordinator, from);
  turns.began(coordinator);
  turns.ended(coordinator, taken, from + taken);
}

TEST(SlotTurns, ASlotIsKeptWhileTheBlobsOfItsCoordinatorAreOnTheirWay) {
  SlotTurns turns;
  run_task(turns, "long", kStart, seconds(6));
  turns.served("long", kStart + seconds(6));
  turns.began("long");
  run_task(turns, "large", kStart + seconds(6), milliseconds(100));
  TimePoint now = kStart + seconds(6);
  for (int piece = 0; piece < 6; ++piece) {
    turns.moves_blob("large", now += milliseconds(500));
    EXPECT_FALSE(turns.is_turn_of("long", 1, now)) << piece;
  }
  EXPECT_TRUE(turns.is_turn_of("long", 1, now + milliseconds(1100)));
  turns.served("large", now += seconds(2));
  turns.lacks_blobs("large", 1, now);
  EXPECT_FALSE(turns.is_turn_of("long", 1, now + milliseconds(500)));
}

TEST(SlotTurns, SlotsThatACoordinatorNeedsNoMoreAreNotKept) {
  SlotTurns turns;
  run_task(turns, "long", kStart, seconds(6));
  TimePoint now = kStart + seconds(6);
  turns.served("long", now);
  turns.began("long");
  for (int slot = 0; slot < 3; ++slot) {
    turns.served("short", now);
    turns.began("short");
  }
  for (int slot = 0; slot < 3; ++slot) {
    turns.ended("short", milliseconds(10), now);
  }
  for (; now < kStart + seconds(8); now += milliseconds(10)) {
    run_task(turns, "short", now, milliseconds(10));
  }
  EXPECT_TRUE(turns.is_turn_of("long", 3, now));
}

TEST(SlotTurns, ACoordinatorIsToldWhatOthersHaveOrWaitForAndIsLeftItsPart) {
  SlotTurns turns;
  const auto begin = [&](const std::string& coordinator, int tasks) {
    for (int task = 0; task < tasks; ++task) {
      turns.served(coordinator, kStart);
      turns.began(coordinator);
    }
  };
  begin("many", 7);
  EXPECT_EQ(turns.slots_of_others("many", 8, kStart), 0U);
  EXPECT_EQ(turns.slots_of_others("few", 8, kStart), 4U);
  begin("few", 1);
  EXPECT_EQ(turns.slots_of_others("many", 8, kStart), 1U);
  turns.waits("few", kStart);
  EXPECT_EQ(turns.slots_of_others("many", 8, kStart), 4U);
  turns.ended("few", seconds(1), kStart);
  EXPECT_EQ(turns.slots_of_others("many", 8, kStart + seconds(2)), 0U);
}

TEST(SlotTurns, NoCoordinatorKeepsTwoSlotsMoreThanAnother) {
  std::vector<Sharer> three = {
      {"a", milliseconds(1500), 5}, {"b", milliseconds(1700), 5}, {"c", milliseconds(1900), 5}};
  share(5, three);
  for (const Sharer& one : three) {
    EXPECT_GT(one.slots, 0.9) << one.name;
    EXPECT_LT(one.slots, 2.2) << one.name;
  }
}

TEST(SlotTurns, ACoordinatorIsNotToldToLeaveSlotsThatWouldNotBeKeptFromIt) {
  SlotTurns turns;
  run_task(turns, "steady", kStart, milliseconds(50));
  run_task(turns, "bursty", kStart, milliseconds(10));
  EXPECT_EQ(turns.slots_of_others("steady", 8, kStart + milliseconds(60)), 1U);
  EXPECT_EQ(turns.slots_of_others("steady", 8, kStart + milliseconds(500)), 0U);
}

TEST(SlotTurns, WhatOneCoordinatorDoesNotWantGoesToTheOther) {
  std::vector<Sharer> two = {{"long", milliseconds(1500), 8}, {"short", milliseconds(20), 1}};
  share(8, two);
  EXPECT_GT(two[0].slots, 6.5);
  EXPECT_GT(two[1].slots, 0.8);
}

// As after its state folder was restored from a backup.
TEST(FenceTable, AnEarlierStartIsObeyedOnceTheLaterOneIsSilent) {
  FenceTable fences;
  fences.admit({"mine", 7}, kStart);
  EXPECT_THROW(fences.admit({"mine", 6}, kStart + seconds(1)), Error);
  EXPECT_THROW(fences.admit({"mine", 6}, kStart + milliseconds(2900)), Error)
      << "it does not push out the later one by asking";
  EXPECT_NO_THROW(fences.admit({"mine", 6}, kStart + seconds(3)));
  EXPECT_NO_THROW(fences.admit({"mine", 7}, kStart + seconds(4)));
  EXPECT_THROW(fences.admit({"mine", 6}, kStart + seconds(5)), Error);
}

TEST(FenceTable, ACrowdOfCoordinatorsPushesOutNoneThatIsStillThere) {
  FenceTable fences;
  fences.admit({"mine", 7}, kStart);
  for (int n = 1; n < 256; ++n) {
    fences.admit({std::to_string(n), 1}, kStart + seconds(1));
  }
  EXPECT_THROW(fences.admit({"one more", 1}, kStart + seconds(2)), Error);
  EXPECT_EQ(fences.last_heard("mine"), kStart);
  EXPECT_THROW(fences.admit({"mine", 6}, kStart + seconds(2)), Error) << "its fence holds";
  EXPECT_NO_THROW(fences.admit({"one more", 1}, kStart + seconds(60)));
  EXPECT_EQ(fences.last_heard("mine"), TimePoint{}) << "it was silent for a minute";
}

}  // namespace
}  // namespace gradmill::node
