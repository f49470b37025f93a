// Rules 6 and 8: placement, backoff, the capacity timeout and speculation.

#include <set>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "coordinator/scheduler/scheduler_fixture.h"

namespace gradmill::coordinator {
namespace {

using testing::HasSubstr;
using Placement = SchedulerFixture;
using CapacityTimeout = SchedulerFixture;
using Speculation = SchedulerFixture;

TEST_F(Placement, RoundRobinDealsEvenlyToUnequalNodes) {
  start(2, "round-robin");
  nodes_[1].slowdown = 4;
  submit("job", {.rounds = 5, .tasks = 10});
  finish("job");
  EXPECT_EQ(node(1).tally.tasks, 25U);
}

TEST_F(Placement, QueuedTasksKeepTheirRankForOtherNodes) {
  start(2, "round-robin");
  nodes_[1].slowdown = 4;
  submit("high", {.tasks = 100, .priority = {.level = 1}});
  submit("low", {.tasks = 1000});
  EXPECT_LT(finish("high"), 9s);  // Both nodes need 8 s together; half of the tasks take n1 20 s.
  EXPECT_LE(results("low"), 4);
}

TEST_F(Placement, LoadBalancingAvoidsASlowNodeUntilItRecovers) {
  start(2);
  nodes_[1].slowdown = 20;
  submit("job", {.rounds = kEndless, .tasks = 2, .task_time = 20ms});
  run_for(10s);
  EXPECT_GT(node(0).tally.tasks, 10 * node(1).tally.tasks);
  nodes_[1].slowdown = 1;
  run_for(10s);
  EXPECT_GT(node(1).tally.tasks, 100U);
}

TEST_F(Placement, KeepsAHundredNodesBusy) {
  start(100);
  submit("job", {.rounds = 2, .tasks = 200, .task_time = 1s});
  EXPECT_LT(finish("job"), 4010ms);
}

TEST_F(Placement, SendsALargeShardToOneNodeUntilThatIsLost) {
  start(4);
  submit("job", {.rounds = 20, .tasks = 8, .shard_bytes = 1U << 24U});
  run_for(2s);
  std::set<std::pair<NodeId, Digest>> uploads;
  for (const StartAttempt& attempt : all<StartAttempt>()) {
    uploads.emplace(attempt.node, attempt.request.input.shard.digest);
  }
  EXPECT_EQ(uploads.size(), 8U);
  kill(0);
  EXPECT_LT(finish("job"), 10s);
}

const TestJob kFitInRounds = {
    .operation = Operation::kFitRound, .rounds = 30, .tasks = 4, .shard_bytes = 100'000'000};

TEST_F(Placement, ARoundOfAFitWaitsForTheNodeThatHasItsShard) {
  start(4, "random");
  submit("job", kFitInRounds);
  run_for(250ms);
  history_.clear();
  std::set<std::pair<NodeId, Digest>> copies;
  finish("job");
  for (const StartAttempt& attempt : all<StartAttempt>()) {
    copies.emplace(attempt.node, attempt.request.input.shard.digest);
  }
  EXPECT_LE(copies.size(), 6U) << "the policy alone would send every shard to every node";
}

TEST_F(Placement, AnIdleNodeTakesAShardAlthoughNoTaskWaitsAsLongAsItsTransfer) {
  start(1);
  submit("job", kFitInRounds);
  run_for(450ms);
  const NodeId idle = add_node();
  run_for(200ms);
  EXPECT_EQ(node(idle).tally.tasks, 0U);
  EXPECT_LT(finish("job"), 7s) << "one node would need another 10.8 s";
}

TEST_F(Placement, ARefusedTaskGoesToTheNextNodeAtOnce) {
  start(3, "round-robin");
  nodes_[0].outcome = nodes_[1].outcome = AttemptStatus::kRefused;
  submit("job", {});
  EXPECT_LT(finish("job"), 110ms);
  EXPECT_EQ(job("job").tallies.at("node:2").refused, 1U);
}

TEST_F(Placement, BacksOffPerJobFromFiftyMillisecondsToOneSecond) {
  start(1);
  nodes_[0].outcome = AttemptStatus::kRefused;
  submit("job", {.tasks = 1000});
  run_for(50ms);
  EXPECT_EQ(node(0).tally.refused, 1U);
  EXPECT_THAT(idle_reasons("job"), testing::ElementsAre("refused"));
  run_for(30ms);
  EXPECT_EQ(node(0).tally.refused, 2U);
  run_for(20s);
  EXPECT_GE(node(0).tally.refused, 22U);
  EXPECT_LE(node(0).tally.refused, 36U);
}

TEST_F(CapacityTimeout, FailsTheJobAndNamesEachNode) {
  start(3);
  nodes_[0].outcome = AttemptStatus::kRefused;
  nodes_[1].outcome = AttemptStatus::kTooLarge;
  kill(2);
  submit("job", {});
  EXPECT_NEAR(to_seconds(finish("job")), 60, 0.01);
  EXPECT_EQ(job("job").end.reason, "no_capacity");
  EXPECT_THAT(job("job").end.message, HasSubstr("for 60 s: n0 at node:1 refused"));
  EXPECT_THAT(job("job").end.message,
              HasSubstr("node:2 has too little memory: injected; n2 at node:3 connection refused"));
}

TEST_F(CapacityTimeout, AJobWaitsForAbsentNodesAndReportsWhy) {
  start(1);
  kill(0);
  submit("job", {});
  submit("images", {.runs_backbone = true});
  EXPECT_TRUE(scheduler_->activity(job("job"), now_).waits_for_nodes);
  run_for(5min);
  EXPECT_EQ(logged("waiting_for_nodes"), 2U);
  restart(0);
  run_for(5min);
  EXPECT_EQ(job("job").state, JobState::kSucceeded);
  EXPECT_THAT(scheduler_->activity(job("images"), now_).notice, HasSubstr("cannot run pretrained"));
}

TEST_F(CapacityTimeout, WaitingJobsDoNotBlockTheQueue) {
  options_.running_jobs_max = 1;
  start(2);
  kill(1);
  submit("first", {.nodes = {"n1", "gone"}});
  submit("second", {.nodes = {"n1"}});
  submit("job", {});
  EXPECT_LT(finish("job"), 2s);
  EXPECT_THAT(scheduler_->activity(job("first"), now_).notice, HasSubstr("no node is named gone"));
  EXPECT_EQ(job("second").state, JobState::kPending);
  restart(1);
  finish("second");
  EXPECT_EQ(job("first").state, JobState::kSucceeded);
  EXPECT_EQ(logged("requeued"), 1U);
}

TEST_F(CapacityTimeout, AFailedJobCanBeResumedUntilItIsReleased) {
  start(1);
  nodes_[0].outcome = AttemptStatus::kTooLarge;
  submit("job", {});
  submit("released", {});
  run_for(62s);
  EXPECT_TRUE(scheduler_->release("released"));
  nodes_[0].outcome.reset();
  perform(scheduler_->resume_failed("released", {}, now_));
  perform(scheduler_->resume_failed("job", {}, now_));
  EXPECT_FALSE(scheduler_->release("job"));
  EXPECT_FALSE(scheduler_->is_removable(job("job")));
  run_for(1s);
  EXPECT_EQ(job("job").state, JobState::kSucceeded);
  EXPECT_EQ(job("released").state, JobState::kFailed);
  EXPECT_EQ(scheduler_->unfinished_jobs(), 0U);
}

TEST_F(CapacityTimeout, IgnoresWaitingForOtherJobs) {
  options_.capacity_timeout = 1s;
  start(1);
  submit("long tasks", {.task_time = 5s, .priority = {.level = 2}});
  submit("short tasks", {.tasks = 50, .priority = {.level = 1}});
  submit("job", {});
  EXPECT_EQ(scheduler_->activity(job("job"), now_).notice, "");
  finish("job");
  EXPECT_EQ(job("job").state, JobState::kSucceeded);
}

TEST_F(CapacityTimeout, IgnoresStoreOutagesAndUploads) {
  start(1);
  nodes_[0].outcome = AttemptStatus::kUnavailable;
  submit("job", {.tasks = 2, .task_time = 90s});
  run_for(90s);
  nodes_[0].outcome.reset();
  nodes_[0].confirms = false;
  finish("job");
  EXPECT_EQ(job("job").state, JobState::kSucceeded);
}

TEST_F(Speculation, CopiesAStragglerAndMovesTheTasksBehindIt) {
  start(3, "round-robin");
  nodes_[0].slowdown = 100;
  submit("job", {.tasks = 6});
  EXPECT_NEAR(to_seconds(finish("job")), 1.2, 0.01);
  EXPECT_EQ(logged("straggler_copied"), 1U);
  EXPECT_EQ(logged("task_moved"), 1U);
  EXPECT_EQ(all<CancelAttempt>().size(), 1U);
  EXPECT_EQ(results("job"), 6);
}

TEST_F(Speculation, ACopyStartsFromTheCheckpointAtTwiceTheMedian) {
  start(2);
  nodes_[1].slowdown = 10;
  submit("job", {.operation = Operation::kFit, .tasks = 2, .task_time = 10s});
  EXPECT_NEAR(to_seconds(finish("job")), 20 + 10 - 1.6, 0.1);
}

TEST_F(Speculation, LeavesSlotsToWaitingTasks) {
  start(2);
  nodes_[1].slowdown = 100;
  submit("job", {.tasks = 100});
  run_for(3s);
  EXPECT_EQ(logged("straggler_copied"), 0U);
}

}  // namespace
}  // namespace gradmill::coordinator
