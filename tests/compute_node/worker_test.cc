#include <future>
#include <thread>

#include <gtest/gtest.h>

#include "base/cache_corruption.h"
#include "base/error.h"
#include "compute_node/worker_fixture.h"
#include "formats/shard_blob.h"
#include "ml/parameter_bytes.h"
#include "ml/train_shard.h"
#include "table/peak_memory.h"

namespace gradmill::node {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

TEST(PreparedShard, IsMadeWithoutACopyOfTheFeatures) {
  ml::Shard shard;
  shard.rows = table::uses_glibc_allocator() ? 100'000 : 1000;
  shard.features = 80;  // The kernels pad such rows with nothing.
  shard.classes = 1;
  shard.values = std::vector<float>(std::size_t{shard.rows} * shard.features, 0.25F);
  shard.labels.resize(shard.rows);
  const std::string blob = formats::encode_shard(shard);
  ml::TrainingRule rule;
  rule.topology = {{shard.features, 2, 2}};
  for (const ml::Optimizer optimizer : {ml::Optimizer::kGd, ml::Optimizer::kAdam}) {
    rule.optimizer = optimizer;
    const double peak =
        table::peak_memory_of([&] { EXPECT_NE(prepare_shard(blob, rule), nullptr); });
    if (table::uses_glibc_allocator()) {
      EXPECT_LT(peak, 1.4 * static_cast<double>(blob.size()));
    }
  }
}

TEST_F(WorkerTest, AsksForWhatItLacksAndTrains) {
  Worker worker({}, load(0));
  TaskRequest without = request(1);
  without.weights_blob.reset();
  const TaskAnswer missing = worker.run(kFence, without, seconds(1));
  ASSERT_EQ(missing.state, TaskState::kMissing);
  EXPECT_EQ(missing.missing, (std::vector<Digest>{shard_.ref.digest, weights_.ref.digest}));
  worker.put_blob(kFence, shard_);
  worker.put_blob(kFence, weights_);
  const TaskAnswer done = worker.run(kFence, without, seconds(10));
  ASSERT_EQ(done.state, TaskState::kDone) << done.message;
  EXPECT_EQ(done.task, without.task);
  EXPECT_EQ(done.weights, weights_.ref.digest);
  EXPECT_EQ(*worker.get_blob(kFence, done.delta).bytes, *done.delta_bytes);
  EXPECT_THROW(static_cast<void>(worker.get_blob(kFence, {sha256("x"), 1})), Error);
}

TEST_F(WorkerTest, SameContentUnderAnotherOfferIsTakenOver) {
  Worker worker({}, load(0));
  const TaskAnswer first = run(worker, request(1));
  const TaskAnswer again = worker.run(kFence, request(2), seconds(10));
  ASSERT_EQ(again.state, TaskState::kDone);
  EXPECT_EQ(again.task.offer, 2U);
  EXPECT_EQ(again.delta, first.delta);
  EXPECT_EQ(worker.poll(kFence, request(1).task, milliseconds(0)).state, TaskState::kNotFound);
}

TEST_F(WorkerTest, AResultStaysHoweverManyTasksOfAnotherJobEndMeanwhile) {
  Worker worker({}, load(0));
  const TaskAnswer first = run(worker, request(1));
  ASSERT_EQ(first.state, TaskState::kDone);
  for (std::uint32_t round = 1; round <= 20; ++round) {
    TaskRequest other = request(1, round);
    other.task.job = "short";
    ASSERT_EQ(run(worker, other).state, TaskState::kDone);
  }
  EXPECT_EQ(worker.poll(kFence, first.task, milliseconds(0)).state, TaskState::kDone);
}

TEST_F(WorkerTest, AResultGoesOnceItsCoordinatorHasIt) {
  Worker worker({}, load(0));
  const TaskAnswer done = run(worker, request(2));
  worker.release(kFence, request(1).task);
  EXPECT_EQ(worker.poll(kFence, done.task, milliseconds(0)).state, TaskState::kDone)
      << "that was another offer";
  worker.release(kFence, done.task);
  EXPECT_EQ(worker.poll(kFence, done.task, milliseconds(0)).state, TaskState::kNotFound);
}

TEST_F(WorkerTest, NewWorkIsTurnedAwayBeforeAResultIsLost) {
  Worker worker({.result_bytes_max = 1}, load(0));
  const TaskAnswer done = run(worker, request(1));
  TaskRequest other = request(1);
  other.task.job = "other";
  EXPECT_EQ(worker.run(kFence, other, milliseconds(0)).state, TaskState::kBusy);
  EXPECT_EQ(worker.poll(kFence, done.task, milliseconds(0)).state, TaskState::kDone);
  worker.release(kFence, done.task);
  EXPECT_EQ(run(worker, other).state, TaskState::kDone);
}

TEST_F(WorkerTest, ResultsOfRoundsThatAreOverTurnNothingAway) {
  Worker worker({.result_bytes_max = 1}, load(0));
  ASSERT_EQ(run(worker, request(1, 1)).state, TaskState::kDone);
  EXPECT_EQ(run(worker, request(2, 2)).state, TaskState::kDone);
}

TEST_F(WorkerTest, AResultThatIsBeingFetchedLeavesNoOtherSlotIdle) {
  Worker worker({.slots = 2, .result_bytes_max = 1}, load(0));
  const TaskAnswer done = run(worker, request(1));
  TaskRequest other = request(1);
  other.task.job = "other";
  EXPECT_EQ(run(worker, other).state, TaskState::kDone);
  other.task.shard = 1;
  EXPECT_EQ(worker.run(kFence, other, milliseconds(0)).state, TaskState::kBusy);
  EXPECT_NO_THROW(static_cast<void>(worker.get_blob(kFence, done.delta)));
}

TEST_F(WorkerTest, SaysWhenItWorksForOtherCoordinators) {
  Worker worker({}, load(0));
  worker.put_blob(kFence, shard_);
  ASSERT_EQ(worker.run(kFence, endless(1), milliseconds(1)).state, TaskState::kRunning);
  for (const auto& [coordinator, is_another] : {std::pair("another", true), {"c", false}}) {
    const Fence fence{is_another ? coordinator : kFence.coordinator, kFence.epoch};
    const TaskAnswer answer = worker.run(fence, request(2, 7), milliseconds(0));
    EXPECT_EQ(answer.state, TaskState::kBusy);
    EXPECT_EQ(answer.works_for_others, is_another);
  }
}

TEST_F(WorkerTest, AResultThatWasFetchedMakesRoomForAnotherCoordinator) {
  const Fence other{"other", 1};
  Worker worker({.result_bytes_max = 1}, load(0));
  const TaskAnswer done = run(worker, request(1));
  EXPECT_EQ(worker.run(other, request(1), milliseconds(0)).state, TaskState::kBusy);
  worker.has_fetched(kFence, done.delta);
  EXPECT_EQ(worker.poll(kFence, done.task, milliseconds(0)).state, TaskState::kDone);
  EXPECT_EQ(worker.run(other, request(1), seconds(10)).state, TaskState::kDone);
}

TEST_F(WorkerTest, AResultThatNobodyAsksForMakesRoomInTheEnd) {
  Worker worker({.result_bytes_max = 1, .lease = milliseconds(100)}, load(0));
  ASSERT_EQ(run(worker, request(1)).state, TaskState::kDone);
  TaskRequest other = request(1);
  other.task.job = "other";
  EXPECT_EQ(run_until_free(worker, kFence, other).state, TaskState::kDone);
}

TEST_F(WorkerTest, WhatWasSentForAnOfferIsThereWhateverElseComesMeanwhile) {
  Worker worker({}, load(0));
  TaskRequest slow = request(1);
  slow.weights_blob.reset();
  ASSERT_EQ(worker.run(kFence, slow, seconds(1)).state, TaskState::kMissing);
  worker.put_blob(kFence, shard_);
  for (int n = 0; n < 20; ++n) {
    worker.put_blob(kFence, make_blob(std::to_string(n)));
  }
  worker.put_blob(kFence, weights_);
  for (int n = 20; n < 40; ++n) {
    worker.put_blob(kFence, make_blob(std::to_string(n)));
  }
  EXPECT_EQ(worker.run(kFence, slow, seconds(10)).state, TaskState::kDone);
}

TEST_F(WorkerTest, OffersWhoseBlobsDoNotFitTogetherAreServedOneAfterTheOther) {
  Worker worker({.sample_cache_bytes = 0}, load(0));
  TaskRequest one = request(1);
  TaskRequest other = request(1);
  other.task.job = "other";
  // As much as the cache has, so that neither leaves room for the other.
  one.shard.bytes = other.shard.bytes = worker.blobs().disk_capacity();
  ASSERT_EQ(worker.run(kFence, one, seconds(1)).state, TaskState::kMissing);
  EXPECT_EQ(worker.run(kFence, other, seconds(1)).state, TaskState::kBusy);
  worker.put_blob(kFence, shard_);
  EXPECT_EQ(worker.run(kFence, one, seconds(10)).state, TaskState::kDone);
  worker.blobs().erase(shard_.ref.digest);
  EXPECT_EQ(run(worker, other).state, TaskState::kDone);
}

// One has the room that the other one needs, and the other one is first in turn.
TEST_F(WorkerTest, CoordinatorsThatNeedTheSameRoomGetItOneAfterTheOther) {
  Worker worker({.sample_cache_bytes = 0}, load(0));
  const Fence other{"other", 1};
  TaskRequest large = request(1);
  large.shard.bytes = worker.blobs().disk_capacity();
  ASSERT_EQ(worker.run(kFence, large, seconds(1)).state, TaskState::kMissing);
  for (int n = 0; n < 12; ++n) {
    const TaskAnswer answer = worker.run(other, large, seconds(1));
    EXPECT_EQ(answer.state, TaskState::kBusy);
    EXPECT_TRUE(answer.works_for_others) << "its job does not fail for it";
    std::this_thread::sleep_for(milliseconds(100));
  }
  worker.put_blob(kFence, shard_);
  EXPECT_EQ(worker.run(kFence, large, seconds(10)).state, TaskState::kDone);
  large.task.round = 2;
  const TaskAnswer next = worker.run(kFence, large, seconds(1));
  EXPECT_EQ(next.state, TaskState::kBusy) << "it has had its turn";
  EXPECT_TRUE(next.works_for_others);
  worker.blobs().erase(shard_.ref.digest);
  EXPECT_EQ(worker.run(other, large, seconds(1)).state, TaskState::kMissing);
}

TEST_F(WorkerTest, AnOfferThatWasTurnedAwayAndWentElsewhereLeavesItsRoomToOthers) {
  Worker worker({.sample_cache_bytes = 0}, load(0));
  TaskRequest large = request(1);
  large.task.job = "large";
  large.shard.bytes = worker.blobs().disk_capacity();
  ASSERT_EQ(worker.run(kFence, large, seconds(1)).state, TaskState::kMissing);
  worker.put_blob(kFence, shard_);
  ASSERT_EQ(worker.run(kFence, endless(2), milliseconds(0)).state, TaskState::kRunning);
  ASSERT_EQ(worker.run(kFence, large, seconds(1)).state, TaskState::kBusy);
  worker.cancel(kFence, endless(2).task);
  worker.blobs().erase(shard_.ref.digest);
  const auto start = std::chrono::steady_clock::now();
  TaskAnswer answer = worker.run({"other", 1}, large, seconds(1));
  EXPECT_EQ(answer.state, TaskState::kBusy) << "it may be asked for again";
  while (answer.state == TaskState::kBusy &&
         std::chrono::steady_clock::now() - start < seconds(10)) {
    std::this_thread::sleep_for(milliseconds(100));
    answer = worker.run({"other", 1}, large, seconds(1));
  }
  EXPECT_EQ(answer.state, TaskState::kMissing);
}

TEST_F(WorkerTest, AnOfferOfAnEarlierStartLeavesItsRoomToTheLaterOne) {
  Worker worker({.sample_cache_bytes = 0}, load(0));
  TaskRequest large = request(1);
  large.shard.bytes = worker.blobs().disk_capacity();
  ASSERT_EQ(worker.run(kFence, large, seconds(1)).state, TaskState::kMissing);
  const Fence restarted{kFence.coordinator, kFence.epoch + 1};
  large.task.job = "urgent";
  EXPECT_EQ(worker.run(restarted, large, seconds(1)).state, TaskState::kMissing);
  large.task.job = "third";
  EXPECT_EQ(worker.run(restarted, large, seconds(1)).state, TaskState::kBusy);
}

TEST_F(WorkerTest, AnOfferOfASilentCoordinatorLeavesItsRoomBeforeItsLeaseEnds) {
  Worker worker({.sample_cache_bytes = 0,
                 .lease = std::chrono::hours(1),
                 .orphaned_for_others_after = milliseconds(100)},
                load(0));
  TaskRequest large = request(1);
  large.shard.bytes = worker.blobs().disk_capacity();
  ASSERT_EQ(worker.run(kFence, large, seconds(1)).state, TaskState::kMissing);
  EXPECT_NE(run_until_free(worker, {"other", 1}, large).state, TaskState::kBusy);
}

TEST_F(WorkerTest, AResultOfASilentCoordinatorLeavesItsRoomBeforeItsLeaseEnds) {
  Worker worker({.result_bytes_max = 1,
                 .lease = std::chrono::hours(1),
                 .orphaned_for_others_after = milliseconds(100)},
                load(0));
  ASSERT_EQ(run(worker, request(1)).state, TaskState::kDone);
  EXPECT_NE(run_until_free(worker, {"other", 1}, request(1)).state, TaskState::kBusy);
}

TEST_F(WorkerTest, AResultOfAnEarlierStartLeavesItsRoomToTheLaterOne) {
  Worker worker({.result_bytes_max = 1, .lease = std::chrono::hours(1)}, load(0));
  ASSERT_EQ(run(worker, request(1)).state, TaskState::kDone);
  const Fence restarted{kFence.coordinator, kFence.epoch + 1};
  TaskRequest other = request(2);
  other.task.job = "urgent";
  EXPECT_EQ(worker.run(restarted, other, seconds(10)).state, TaskState::kDone);
  other.task.job = "third";
  EXPECT_EQ(worker.run(restarted, other, seconds(10)).state, TaskState::kBusy);
}

TEST_F(WorkerTest, AnOfferOfARoundThatIsOverTakesNoRoom) {
  Worker worker({.sample_cache_bytes = 0}, load(0));
  for (const std::uint32_t round : {1U, 2U}) {
    TaskRequest large = request(round, round);
    large.shard.bytes = worker.blobs().disk_capacity();
    EXPECT_EQ(worker.run(kFence, large, seconds(1)).state, TaskState::kMissing);
  }
}

TEST_F(WorkerTest, KeepsWeightsForNoLongerThanTheirRound) {
  Worker worker({}, load(0));
  TaskRequest first = request(1, 1);
  first.weights_blob.reset();
  ASSERT_EQ(worker.run(kFence, first, seconds(1)).state, TaskState::kMissing);
  worker.put_blob(kFence, shard_);
  worker.put_blob(kFence, weights_);
  ASSERT_EQ(worker.run(kFence, first, seconds(10)).state, TaskState::kDone);
  EXPECT_TRUE(worker.blobs().find(weights_.ref.digest)) << "for its other shards";
  TaskRequest second = request(2, 2);
  const std::vector<float> zeros(ml::parameter_count(rule_.topology), 0);
  second.weights_blob = make_blob(ml::bytes_from<float>(zeros));
  second.weights = second.weights_blob->ref;
  ASSERT_EQ(worker.run(kFence, second, seconds(10)).state, TaskState::kDone);
  EXPECT_FALSE(worker.blobs().find(weights_.ref.digest));
}

TEST_F(WorkerTest, ErasesTheWeightsOfACoordinatorThatIsGone) {
  Worker worker({.lease = milliseconds(1)}, load(0));
  static_cast<void>(worker.run(kFence, request(1), milliseconds(0)));  // With its weights.
  while (worker.blobs().find(weights_.ref.digest)) {
    std::this_thread::sleep_for(milliseconds(20));  // The watch on leases tells nobody.
  }
}

TEST_F(WorkerTest, AnOfferThatIsCancelledLeavesItsRoomToOthers) {
  Worker worker({.sample_cache_bytes = 0}, load(0));
  TaskRequest one = request(1);
  TaskRequest other = request(1);
  other.task.job = "other";
  one.shard.bytes = other.shard.bytes = worker.blobs().disk_capacity();
  ASSERT_EQ(worker.run(kFence, one, seconds(1)).state, TaskState::kMissing);
  worker.cancel(kFence, one.task);
  EXPECT_EQ(worker.run(kFence, other, seconds(1)).state, TaskState::kMissing);
}

TEST_F(WorkerTest, ATaskIsHeldBackOnPurposeUntilItIsCancelled) {
  int begun = 0;
  std::chrono::nanoseconds more{0};
  WorkerOptions options;
  options.faults = {.begin = [&] { ++begun; }, .hold_back = [&](auto) { return more; }};
  Worker worker(options, load(0));
  EXPECT_EQ(run(worker, request(1)).state, TaskState::kDone);
  EXPECT_EQ(begun, 1);
  more = std::chrono::hours(1);
  const TaskRequest held = request(2, 2);
  EXPECT_EQ(worker.run(kFence, held, milliseconds(50)).state, TaskState::kRunning);
  worker.cancel(kFence, held.task);
  EXPECT_TRUE(worker.drain(seconds(10)));
  EXPECT_EQ(begun, 2);
}

TEST_F(WorkerTest, HoldsNoMoreTasksThanSlots) {
  Worker worker({}, load(0));
  worker.put_blob(kFence, shard_);
  EXPECT_EQ(worker.run(kFence, endless(1), milliseconds(1)).state, TaskState::kRunning);
  TaskRequest other = request(1);
  other.task.shard = 1;
  EXPECT_EQ(worker.run(kFence, other, milliseconds(1)).state, TaskState::kBusy);
  worker.cancel(kFence, endless(1).task);
  EXPECT_EQ(run(worker, other).state, TaskState::kDone);
}

TEST_F(WorkerTest, RefusesUnderLoadWhereTheRuleLetsIt) {
  Worker worker({.load_delay = milliseconds(1)}, load(1));
  TaskRequest refusable = request(1);
  refusable.load_rule = LoadRule::kRefuseOrDelay;
  EXPECT_EQ(run(worker, refusable).state, TaskState::kRefused);
  const TaskAnswer delayed = run(worker, request(2));
  EXPECT_EQ(delayed.state, TaskState::kDone);
  EXPECT_GE(delayed.delay_seconds, 0.001);
}

TEST_F(WorkerTest, EarlierStartsOfACoordinatorAreRefused) {
  Worker worker({}, load(0));
  static_cast<void>(worker.heartbeat(kFence, {}));
  const Fence old{kFence.coordinator, kFence.epoch - 1};
  EXPECT_THROW(static_cast<void>(worker.run(old, request(1), milliseconds(0))), Error);
  EXPECT_NO_THROW(static_cast<void>(worker.heartbeat({"another", 1}, {})));
}

TEST_F(WorkerTest, JobsThatTwoHeartbeatsLackAreDropped) {
  Worker worker({}, load(0));
  worker.put_blob(kFence, shard_);
  ASSERT_EQ(worker.run(kFence, endless(1), milliseconds(1)).state, TaskState::kRunning);
  static_cast<void>(worker.heartbeat(kFence, {"j"}));
  static_cast<void>(worker.heartbeat(kFence, {}));
  EXPECT_EQ(worker.poll(kFence, endless(1).task, milliseconds(0)).state, TaskState::kRunning);
  static_cast<void>(worker.heartbeat({"another", 1}, {}));
  static_cast<void>(worker.heartbeat(kFence, {}));
  EXPECT_EQ(worker.poll(kFence, endless(1).task, milliseconds(0)).state, TaskState::kNotFound);
  EXPECT_TRUE(worker.drain(seconds(10)));
}

// As the coordinator does when it pauses or cancels a job while others go on.
TEST_F(WorkerTest, AJobThatIsNoLongerListedIsDroppedBesideOnesThatAre) {
  Worker worker({.slots = 2}, load(0));
  worker.put_blob(kFence, shard_);
  TaskRequest other = endless(2);
  other.task.job = "other";
  ASSERT_EQ(worker.run(kFence, endless(1), milliseconds(1)).state, TaskState::kRunning);
  ASSERT_EQ(worker.run(kFence, other, milliseconds(1)).state, TaskState::kRunning);
  for (int beat = 0; beat < 2; ++beat) {
    static_cast<void>(worker.heartbeat(kFence, {"other"}));
  }
  EXPECT_EQ(worker.poll(kFence, endless(1).task, milliseconds(0)).state, TaskState::kNotFound);
  EXPECT_EQ(worker.poll(kFence, other.task, milliseconds(0)).state, TaskState::kRunning);
  // Once it is resumed its tasks are offered anew.
  EXPECT_EQ(run_until_free(worker, kFence, request(3)).state, TaskState::kDone);
}

TEST_F(WorkerTest, ResultsOfAJobThatIsNoLongerListedAreDropped) {
  Worker worker({}, load(0));
  const TaskAnswer done = run(worker, request(1));
  ASSERT_EQ(done.state, TaskState::kDone);
  static_cast<void>(worker.heartbeat(kFence, {}));
  EXPECT_NO_THROW(static_cast<void>(worker.get_blob(kFence, done.delta)));
  static_cast<void>(worker.heartbeat(kFence, {}));
  EXPECT_THROW(static_cast<void>(worker.get_blob(kFence, done.delta)), Error);
}

TEST_F(WorkerTest, ATaskOfTheCoordinatorsEarlierStartIsAdopted) {
  Worker worker({}, load(0));
  worker.put_blob(kFence, shard_);
  ASSERT_EQ(worker.run(kFence, endless(1), milliseconds(1)).state, TaskState::kRunning);
  EXPECT_EQ(worker.run(kLater, endless(7), milliseconds(1)).state, TaskState::kRunning);
  EXPECT_EQ(worker.heartbeat(kLater, {"j"}), 1U) << "it was not begun twice";
  EXPECT_EQ(worker.poll(kLater, endless(7).task, milliseconds(1)).state, TaskState::kRunning);
  EXPECT_EQ(worker.poll(kLater, endless(1).task, milliseconds(1)).state, TaskState::kNotFound);
  EXPECT_THROW(static_cast<void>(worker.poll(kFence, endless(1).task, milliseconds(1))), Error);
}

TEST_F(WorkerTest, ATaskOfTheEarlierStartWithOtherContentIsEnded) {
  Worker worker({}, load(0));
  worker.put_blob(kFence, shard_);
  ASSERT_EQ(worker.run(kFence, endless(1), milliseconds(1)).state, TaskState::kRunning);
  TaskRequest other = request(7);
  const std::vector<float> zeros(ml::parameter_count(rule_.topology), 0);
  other.weights_blob = make_blob(ml::bytes_from<float>(zeros));
  other.weights = other.weights_blob->ref;
  const TaskAnswer done = run_until_free(worker, kLater, other);
  ASSERT_EQ(done.state, TaskState::kDone);
  EXPECT_EQ(done.weights, other.weights.digest);
  EXPECT_EQ(worker.heartbeat(kLater, {"j"}), 0U);
}

TEST_F(WorkerTest, ATaskOfTheEarlierStartGivesWayOnceItsSlotIsWanted) {
  Worker worker({.slots = 2}, load(0));
  worker.put_blob(kFence, shard_);
  const auto offer = [&](const Fence& fence, std::uint32_t shard) {
    TaskRequest one = endless(fence.epoch);
    one.task.shard = shard;
    return worker.run(fence, one, milliseconds(1)).state;
  };
  ASSERT_EQ(offer(kFence, 0), TaskState::kRunning);
  ASSERT_EQ(offer(kFence, 1), TaskState::kRunning);
  ASSERT_EQ(offer(kLater, 0), TaskState::kRunning);
  EXPECT_EQ(run_until_free(worker, kLater, request(1, 2)).state, TaskState::kDone);
  EXPECT_EQ(worker.poll(kLater, endless(kLater.epoch).task, milliseconds(0)).state,
            TaskState::kRunning)
      << "it was taken over";
}

TEST_F(WorkerTest, ATaskThatItsCoordinatorNoLongerAsksForGivesWay) {
  Worker worker({.orphaned_after = milliseconds(20)}, load(0));
  worker.put_blob(kFence, shard_);
  ASSERT_EQ(worker.run(kFence, endless(1), milliseconds(1)).state, TaskState::kRunning);
  TaskRequest other = request(1);
  other.task.job = "other";
  EXPECT_EQ(run_until_free(worker, kFence, other).state, TaskState::kDone);
}

TEST_F(WorkerTest, ATaskOfASilentCoordinatorGivesWayToThatOfAnother) {
  Worker worker({.lease = seconds(600), .orphaned_for_others_after = milliseconds(20)}, load(0));
  const Fence another{.coordinator = "another", .epoch = 1};
  worker.put_blob(kFence, shard_);
  worker.put_blob(another, shard_);
  ASSERT_EQ(worker.run(kFence, endless(1), milliseconds(1)).state, TaskState::kRunning);
  EXPECT_EQ(run_until_free(worker, another, request(1)).state, TaskState::kDone);
}

TEST_F(WorkerTest, ATaskWhosePollWasLostDoesNotGiveWayToAnotherCoordinator) {
  Worker worker({.orphaned_after = milliseconds(0)}, load(0));
  const Fence another{.coordinator = "another", .epoch = 1};
  worker.put_blob(kFence, shard_);
  worker.put_blob(another, shard_);
  ASSERT_EQ(worker.run(kFence, endless(1), milliseconds(1)).state, TaskState::kRunning);
  static_cast<void>(worker.heartbeat(kFence, {"j"}));
  EXPECT_EQ(worker.run(another, request(1), milliseconds(0)).state, TaskState::kBusy);
  EXPECT_EQ(worker.poll(kFence, endless(1).task, milliseconds(0)).state, TaskState::kRunning);
}

TEST_F(WorkerTest, KnowsWhenACoordinatorWasHeardAndItsOwnAge) {
  Worker worker({}, load(0));
  EXPECT_EQ(worker.last_heard(kFence.coordinator), TimePoint{});
  const TimePoint before = std::chrono::steady_clock::now();
  static_cast<void>(worker.heartbeat(kFence, {}));
  EXPECT_GE(worker.last_heard(kFence.coordinator), before);
  EXPECT_EQ(worker.last_heard("another"), TimePoint{});
  const milliseconds young = worker.uptime();
  std::this_thread::sleep_for(milliseconds(2));
  EXPECT_GT(worker.uptime(), young);
}

TEST_F(WorkerTest, ACoordinatorThatIsGoneLosesItsTasks) {
  Worker worker({.lease = milliseconds(1)}, load(0));
  worker.put_blob(kFence, shard_);
  static_cast<void>(worker.run(kFence, endless(1), milliseconds(0)));
  EXPECT_TRUE(worker.drain(seconds(10)));
}

TEST_F(WorkerTest, LeavingEndsWhatRuns) {
  Worker worker({}, load(0));
  worker.put_blob(kFence, shard_);
  ASSERT_EQ(worker.run(kFence, endless(1), milliseconds(1)).state, TaskState::kRunning);
  worker.leave(milliseconds(1));
  EXPECT_EQ(worker.poll(kFence, endless(1).task, seconds(5)).state, TaskState::kCancelled);
  EXPECT_EQ(worker.run(kFence, request(9, 2), milliseconds(0)).state, TaskState::kBusy);
  EXPECT_TRUE(worker.drain(seconds(10)));
}

TEST_F(WorkerTest, LeavingLetsAShortTaskEnd) {
  Worker worker({.load_delay = milliseconds(30)}, load(1));
  worker.put_blob(kFence, shard_);
  ASSERT_EQ(worker.run(kFence, request(1), milliseconds(0)).state, TaskState::kRunning);
  const auto leaves = std::async(std::launch::async, [&] { worker.leave(seconds(10)); });
  while (leaves.wait_for(milliseconds(1)) != std::future_status::ready) {
    static_cast<void>(worker.heartbeat(kFence, {"j"}));
  }
  EXPECT_EQ(worker.poll(kFence, request(1).task, milliseconds(0)).state, TaskState::kDone);
}

TEST_F(WorkerTest, LeavingWaitsUntilCoordinatorsHeardLatelyAreTold) {
  Worker worker({}, load(0));
  Fence other = kFence;
  other.coordinator += "2";
  static_cast<void>(worker.heartbeat(kFence, {}));
  static_cast<void>(worker.heartbeat(other, {}));
  const auto leaves = std::async(std::launch::async, [&] { worker.leave(seconds(10)); });
  while (!worker.leaving()) {
    std::this_thread::yield();
  }
  static_cast<void>(worker.heartbeat(kFence, {}));
  EXPECT_EQ(leaves.wait_for(milliseconds(20)), std::future_status::timeout);
  static_cast<void>(worker.heartbeat(other, {}));
  EXPECT_EQ(leaves.wait_for(seconds(10)), std::future_status::ready);
}

TEST_F(WorkerTest, AShardThatDoesNotSuitIsAFailureWithAReason) {
  Worker worker({}, load(0));
  TaskRequest wrong = request(1);
  wrong.rule.topology.units = {3, 3, 2};
  const TaskAnswer answer = run(worker, wrong);
  EXPECT_EQ(answer.state, TaskState::kFailed);
  EXPECT_NE(answer.message, "");
}

TEST_F(WorkerTest, ALossThatBecomesInfiniteIsNoFailure) {
  Worker worker({}, load(0));
  TaskRequest wild = request(1);
  wild.rule.learning_rate = 1e37;
  wild.rule.epochs = 5;
  EXPECT_EQ(run(worker, wild).state, TaskState::kDiverged);
  wild.task.offer = 2;
  EXPECT_EQ(run(worker, wild).state, TaskState::kDiverged);
  // One step, from a finite loss to weights that are not.
  wild = request(1, 2);
  const std::vector<float> ones(ml::parameter_count(rule_.topology), 1);
  wild.weights_blob = make_blob(ml::bytes_from<float>(ones));
  wild.weights = wild.weights_blob->ref;
  wild.rule.learning_rate = 3e38;
  wild.rule.epochs = 1;
  EXPECT_EQ(run(worker, wild).state, TaskState::kDiverged);
}

TEST(SampleCacheTest, KeepsShardsApartThatAreLaidOutDifferently) {
  SampleCache cache(1 << 20);
  ml::Shard shard{.rows = 1, .features = 2, .classes = 2, .values = {}, .labels = {1}};
  shard.values = std::vector<std::uint8_t>{3, 4};
  const Blob blob = make_blob(formats::encode_shard(shard));
  ml::TrainingRule plain;
  plain.topology.units = {2, 3, 2};
  ml::TrainingRule standardized = plain;
  standardized.standardization = {{1, 1}, {2, 2}};
  ml::TrainingRule precise = plain;
  precise.precision = ml::Precision::kDouble;
  ml::TrainingRule faster = plain;
  faster.learning_rate = 3;
  const auto prepared = prepare_shard(*blob.bytes, plain);
  cache.put(blob.ref.digest, plain, prepared);
  EXPECT_EQ(cache.find(blob.ref.digest, faster), prepared);
  EXPECT_EQ(cache.find(blob.ref.digest, standardized), nullptr);
  EXPECT_EQ(cache.find(blob.ref.digest, precise), nullptr);
  EXPECT_EQ(cache.find(sha256("another"), plain), nullptr);
}

TEST_F(WorkerTest, KeepsNothingWithoutACacheAndStillTrains) {
  Worker worker({.cache = {.disk_bytes = 0, .memory_bytes = 0}, .sample_cache_bytes = 0}, load(0));
  EXPECT_EQ(run(worker, request(1)).state, TaskState::kDone);
  EXPECT_EQ(run(worker, request(2, 2)).state, TaskState::kDone);
}

TEST_F(WorkerTest, DecodesAShardAgainFromDiskWithoutRequestingIt) {
  Worker worker({.cache = {.memory_bytes = 0}, .sample_cache_bytes = 0}, load(0));
  ASSERT_EQ(run(worker, request(1)).state, TaskState::kDone);
  EXPECT_EQ(worker.run(kFence, request(2, 2), seconds(10)).state, TaskState::kDone);
}

TEST_F(WorkerTest, RequestsACorruptCachedShardAgain) {
  Worker worker({.cache = {.memory_bytes = 0}}, load(0));
  corrupt_cache_file(worker.blobs().put(shard_).bytes);
  EXPECT_NE(worker.run(kFence, request(1), seconds(10)).message.find("is corrupt"),
            std::string::npos);
  EXPECT_EQ(worker.run(kFence, request(2), seconds(10)).missing, std::vector{shard_.ref.digest});
}

TEST_F(WorkerTest, PredictsABatchByAModelThatItIsGivenOnce) {
  Worker worker({}, load(0));
  const TaskRequest without = batch(1, 0, 3);
  const TaskAnswer missing = worker.run(kFence, without, seconds(1));
  ASSERT_EQ(missing.state, TaskState::kMissing);
  EXPECT_EQ(missing.missing, (std::vector<Digest>{model_.ref.digest}));
  worker.put_blob(kFence, model_);
  const TaskAnswer done = worker.run(kFence, without, seconds(10));
  ASSERT_EQ(done.state, TaskState::kDone) << done.message;
  EXPECT_EQ(done.weights, model_.ref.digest);
  const Predictions direct = worker.models().find(model_.ref.digest)->predict(without.batch->rows);
  EXPECT_EQ(*done.delta_bytes, direct.classes + direct.values);
}

TEST_F(WorkerTest, OtherRowsOfTheSameNameAreAnotherTask) {
  Worker worker({}, load(0));
  worker.put_blob(kFence, model_);
  const TaskAnswer first = worker.run(kFence, batch(1, 0, 3), seconds(10));
  const TaskAnswer again = worker.run(kFence, batch(2, 0, 3), seconds(10));
  const TaskAnswer other = worker.run(kFence, batch(3, 3, 4), seconds(10));
  ASSERT_EQ(again.state, TaskState::kDone);
  EXPECT_EQ(again.delta_bytes, first.delta_bytes) << "computed once";
  ASSERT_EQ(other.state, TaskState::kDone);
  EXPECT_EQ(other.delta.bytes, 4 * (sizeof(std::uint16_t) + sizeof(float)));
}

TEST_F(WorkerTest, WhatIsNoModelFailsTheTaskAlone) {
  Worker worker({}, load(0));
  TaskRequest request = batch(1, 0, 3);
  request.weights_blob = make_blob("nonsense");
  request.weights = request.weights_blob->ref;
  EXPECT_EQ(worker.run(kFence, request, seconds(10)).state, TaskState::kFailed);
  worker.put_blob(kFence, model_);
  EXPECT_EQ(worker.run(kFence, batch(2, 0, 3), seconds(10)).state, TaskState::kDone);
}

}  // namespace
}  // namespace gradmill::node
