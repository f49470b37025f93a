// Rules 2 to 5: priority, fair share, leases and preemption.
#include <cstddef>
#include <cstdint>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "coordinator/scheduler/scheduler_fixture.h"

namespace gradmill::coordinator {
namespace {

class Sharing : public SchedulerFixture, public testing::WithParamInterface<const char*> {};
using Leases = SchedulerFixture;
using Preemption = SchedulerFixture;

INSTANTIATE_TEST_SUITE_P(Policies, Sharing, testing::Values("1", "2", "3"));

TestJob long_fits(std::uint32_t count) {
  return {.operation = Operation::kFit, .tasks = count, .task_time = 60s};
}

TEST_P(Sharing, AHigherPriorityGetsEverySlot) {
  start(2, GetParam());
  submit("low", {.tasks = 100});
  submit("high", {.tasks = 200, .priority = {.level = 1}});
  run_for(5s);
  EXPECT_EQ(results("low"), 2);
  EXPECT_EQ(results("high"), 98);
}

TEST_P(Sharing, SlotTimeFollowsTheWeights) {
  start(4, GetParam());
  submit("light", {.tasks = 1000, .task_time = 70ms});
  submit("heavy", {.tasks = 1000, .task_time = 300ms, .priority = {.weight = 3}});
  run_for(20s);
  EXPECT_NEAR(results("light") * 0.07, 20, 1.5);
  EXPECT_NEAR(results("heavy") * 0.3, 60, 1.5);
}

TEST_P(Sharing, PredictionJobsGetEqualQueryRatesAndTheSumOfTheirWeights) {
  start(3, GetParam());
  submit("cheap", {.operation = Operation::kPredict, .tasks = 1000, .task_time = 30ms, .rows = 20});
  submit("costly",
         {.operation = Operation::kPredict, .tasks = 1000, .task_time = 170ms, .rows = 10});
  submit("training", {.tasks = 1000});
  run_for(40s);
  const double head_start = 3;  // The batches that started before the other jobs existed.
  EXPECT_NEAR((results("cheap") - head_start) * 20 / (results("costly") * 10), 1, 0.02);
  EXPECT_NEAR(results("training") * 0.1, 40, 1);
}

TEST_P(Sharing, TinyJobsFinishQuicklyBesideAnEnsemble) {
  start(2, GetParam());
  submit("ensemble", long_fits(8));
  run_for(300ms);
  TestJob tiny{.rounds = 20, .tasks = 4, .task_time = 5ms, .gap = 5ms, .priority = {.level = 1}};
  submit("urgent", tiny);
  EXPECT_LT(finish("urgent"), 600ms);
  tiny.priority = {};
  submit("equal", tiny);
  EXPECT_LT(finish("equal"), 1600ms);
  EXPECT_LT(finish("ensemble"), 241s) << "no work is lost";
}

TEST_P(Sharing, UnusedShareCannotBeSavedUp) {
  start(1, GetParam());
  submit("sleeper", {.rounds = 2, .tasks = 100, .gap = 30s});
  run_for(10s);
  submit("steady", {.tasks = 1000});
  run_for(30s);
  const double before = results("steady");
  run_for(6s);
  EXPECT_NEAR(results("steady") - before, 20, 2) << "half the time after a credit of two leases";
}

TEST_P(Sharing, AStreamOfNewJobsDoesNotStarveAnOldJob) {
  start(1, GetParam());
  submit("old", {.tasks = 1000});
  for (int count = 0; count < 40; ++count) {
    submit(std::to_string(count), {.operation = Operation::kFit});
    run_for(100ms);
  }
  EXPECT_GE(results("old"), 5);
}

TEST_F(Leases, BridgeTheGapBetweenRounds) {
  start(1);
  submit("rounds", {.rounds = 30, .gap = 20ms, .priority = {.level = 1}});
  submit("long", {.task_time = 60s});
  run_for(110ms);
  EXPECT_THAT(idle_reasons("long"), testing::ElementsAre("slots_taken"));
  EXPECT_LT(finish("rounds"), 3600ms);
}

TEST_F(Leases, ExpireOneSecondAfterTheTaskStarted) {
  start(1);
  submit("rounds", {.rounds = 2, .gap = 10s, .priority = {.level = 1}});
  submit("other", {});
  EXPECT_NEAR(to_seconds(finish("other")), 1.1, 0.01);
}

TEST_F(Leases, DoNotHoldAgainstABetterRankedJob) {
  start(1);
  submit("rounds", {.rounds = 2, .gap = 10s});
  run_for(150ms);
  submit("new", {});
  EXPECT_LT(finish("new"), 110ms);
}

TEST_F(Leases, CoverNoMoreSlotsThanTheJobUsesAtOnce) {
  start(3, "round-robin");
  submit("narrow", {.rounds = kEndless, .gap = 10ms, .priority = {.level = 1}});
  run_for(550ms);
  submit("wide", {.tasks = 2});
  EXPECT_THAT(idle_reasons("wide"), testing::Contains("slots_taken").Times(testing::Le(1)));
  EXPECT_LT(finish("wide"), 210ms);
}

TEST_F(Preemption, TakesOneSlotPerWaitingTaskFromTheWorstRankedJob) {
  start(3);
  TestJob lowest = long_fits(1);
  lowest.priority.level = -1;
  submit("normal", long_fits(2));
  submit("lowest", lowest);
  submit("urgent", {.priority = {.level = 1}});
  EXPECT_LT(finish("urgent"), 120ms);
  ASSERT_EQ(all<YieldAttempt>().size(), 1U);
  EXPECT_EQ(all<YieldAttempt>()[0].task.job, "lowest");
}

TEST_F(Preemption, AnEqualPriorityWaitsForTheLease) {
  start(1);
  submit("fit", long_fits(1));
  submit("other", {});
  EXPECT_NEAR(to_seconds(finish("other")), 1.11, 0.01);
}

TestJob fit_with_large_checkpoints() {
  TestJob fit = long_fits(1);
  fit.output_bytes_max = 120 << 20;
  return fit;
}

TEST_F(Preemption, LargeCheckpointsAreTakenLessOften) {
  start(1);
  submit("fit", fit_with_large_checkpoints());
  run_for(39s);
  EXPECT_EQ(all<YieldAttempt>().size(), 0U);
  run_for(2s);
  EXPECT_EQ(all<YieldAttempt>().size(), 1U);
}

TEST_F(Preemption, LargeCheckpointsExtendTheLeaseExceptAgainstAHigherPriority) {
  start(1);
  submit("fit", fit_with_large_checkpoints());
  submit("other", {});
  EXPECT_NEAR(to_seconds(finish("other")), 5.11, 0.01);
  submit("urgent", {.priority = {.level = 1}});
  EXPECT_LT(finish("urgent"), 120ms);
}

TEST_F(Preemption, ALongerLeaseGivesNoLargerShare) {
  start(1);
  submit("large", fit_with_large_checkpoints());
  submit("small", long_fits(1));
  EXPECT_NEAR(to_seconds(finish("large")), 120, 6);
}

TEST_F(Preemption, OtherTasksRunToCompletion) {
  start(1);
  submit("shard", {.task_time = 20s});
  submit("urgent", {.priority = {.level = 1}});
  EXPECT_GT(finish("urgent"), 20s);
}

TEST_F(Preemption, EnsemblesShareASlotByWeight) {
  start(1);
  TestJob heavy = long_fits(1);
  heavy.priority.weight = 3;
  submit("light", long_fits(1));
  submit("heavy", heavy);
  EXPECT_NEAR(to_seconds(finish("heavy")), 80, 2);
}

TEST_F(Preemption, AFitCheckpointsPeriodicallyAndStaysOnItsNode) {
  start(3, "round-robin");
  submit("fit", long_fits(1));
  EXPECT_LT(finish("fit"), 60s + 10ms);
  const std::vector<StartAttempt> starts = all<StartAttempt>();
  ASSERT_EQ(starts.size(), 8U);
  for (std::size_t slice = 1; slice < starts.size(); ++slice) {
    EXPECT_EQ(starts[slice].node, starts[0].node);
    EXPECT_EQ(starts[slice].request.load_rule, LoadRule::kNone);
  }
  EXPECT_EQ(results("fit"), 1);
}

TEST_F(Preemption, TheProfileOfAPreemptedFitAddsUp) {
  start(1);
  submit("fit", long_fits(1));
  submit("urgent", {.task_time = 5s, .priority = {.level = 1}});
  finish("urgent");
  history_.clear();
  finish("fit");
  const TaskReport report =
      std::get<JobCommitted>(all<Save>().at(0).record).commit.report->tasks.at(0);
  EXPECT_NEAR(report.compute, 60, 1e-6);
  EXPECT_NEAR(report.wait, 5, 1e-6);
  EXPECT_EQ(report.attempts, 1U);
}

TEST_F(Preemption, ADeadNodeLosesOnlyTheWorkSinceTheCheckpoint) {
  start(2, "round-robin");
  submit("fit", long_fits(1));
  run_for(30s);
  kill(0);
  EXPECT_NEAR(to_seconds(finish("fit")), 36, 0.1);
}

TEST_F(Preemption, ARemovedNodeHandsOverItsFit) {
  start(2, "round-robin");
  submit("fit", long_fits(1));
  run_for(30s);
  perform(scheduler_->remove_node(0, now_));
  run_for(20ms);
  EXPECT_TRUE(node(0).attempts.empty());
  EXPECT_LT(finish("fit"), 30s);
}

using TimeLeft = SchedulerFixture;

TEST_F(TimeLeft, IgnoresTheTimeOfAPause) {
  const auto left = [&] { return job("job").progress().seconds_left; };
  start(1);
  StoredJob stored = define("job", {.rounds = 100, .task_time = 1s});
  stored.durable.summary.rounds = 100;
  perform(scheduler_->submit({"job", stored.definition, {}, {stored.durable.summary}}, now_));
  EXPECT_FALSE(left());
  run_for(20100ms);
  EXPECT_NEAR(left().value_or(0), 80, 1);
  control("job", JobCommand::kPause);
  run_for(60s);
  EXPECT_FALSE(left());
  control("job", JobCommand::kResume);
  run_for(20100ms);
  EXPECT_NEAR(left().value_or(0), 60, 1);
}

TEST_F(TimeLeft, IgnoresTheWaitForAJobOfHigherPriority) {
  const auto left = [&] { return job("job").progress().seconds_left; };
  start(1);
  submit("job", {.rounds = 100, .task_time = 1s});
  run_for(20100ms);
  const StoredJob urgent = define("urgent", {.task_time = 15s});
  perform(scheduler_->submit(
      {"urgent", urgent.definition, {.priority = {.level = 1}}, {urgent.durable.summary}}, now_));
  run_for(14s);
  EXPECT_FALSE(left());
  finish("urgent");
  run_for(9100ms);
  EXPECT_NEAR(left().value_or(0), 70, 2);
}

}  // namespace
}  // namespace gradmill::coordinator
