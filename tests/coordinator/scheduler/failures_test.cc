// Rules 9 and 10: the retry budget and the circuit breaker.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "coordinator/scheduler/scheduler_fixture.h"

namespace gradmill::coordinator {
namespace {

using testing::HasSubstr;
using Retries = SchedulerFixture;
using CircuitBreaker = SchedulerFixture;

TEST_F(Retries, AFailedTaskWaitsForAnotherNode) {
  start(2);
  nodes_[0].outcome = AttemptStatus::kInvalidResult;
  submit("job", {.tasks = 2, .task_time = 100s});
  finish("job");
  EXPECT_EQ(job("job").state, JobState::kSucceeded);
  EXPECT_EQ(node(0).tally.failed, 1U);
}

TEST_F(Retries, FailuresMustCoverEveryNode) {
  start(6);
  for (TestNode& broken : nodes_) {
    broken.outcome = AttemptStatus::kNodeError;
  }
  submit("job", {});
  finish("job");
  EXPECT_EQ(job("job").end.reason, "shard_failed");
  EXPECT_THAT(job("job").end.message, HasSubstr("task 0 failed 6 times"));
}

TEST_F(Retries, FailingCopiesDoNotUseUpTheBudget) {
  start(2);
  nodes_[0].outcome = AttemptStatus::kNodeError;
  submit("job", {.tasks = 2});
  run_for(50ms);
  nodes_[1].slowdown = 3000;
  finish("job");
  EXPECT_EQ(job("job").state, JobState::kSucceeded);
  EXPECT_GT(node(0).tally.failed, 16U);
}

class WorkerFaults : public SchedulerFixture {
 protected:
  /// Runs one task on nodes with these TestNode::items, in order, and counts its attempts. A node
  /// without items fails the whole task.
  std::size_t attempts_with(const std::vector<std::string>& items) {
    start(static_cast<std::uint32_t>(items.size()), "round-robin");
    for (std::size_t n = 0; n < items.size(); ++n) {
      nodes_[n].outcome =
          items[n].empty() ? AttemptStatus::kNodeError : AttemptStatus::kWorkerFault;
      nodes_[n].items = items[n];
    }
    submit("job", {});
    finish("job");
    EXPECT_EQ(job("job").state, JobState::kSucceeded);
    EXPECT_EQ(node(0).tally.failed, 1U);
    EXPECT_EQ(node(0).consecutive_faults, 0U);
    return all<StartAttempt>().size();
  }
};

TEST_F(WorkerFaults, AreFinalOnASingleNode) { EXPECT_EQ(attempts_with({"m"}), 1U); }

TEST_F(WorkerFaults, FourNodesConfirmACrash) { EXPECT_EQ(attempts_with({6, "c"}), 4U); }

TEST_F(WorkerFaults, AllNodesConfirmALackOfMemory) { EXPECT_EQ(attempts_with({6, "cm"}), 6U); }

TEST_F(WorkerFaults, AttemptsComplementEachOther) {
  EXPECT_EQ(attempts_with({"c.", ".m", ".m"}), 2U);
}

TEST_F(WorkerFaults, BrokenNodesDoNotFailTheJob) {
  EXPECT_EQ(attempts_with({"c", "", "", ""}), 4U);
}

TEST_F(WorkerFaults, WaitTwoMinutesForAnAbsentNode) {
  start(2);
  nodes_[0].outcome = AttemptStatus::kWorkerFault;
  nodes_[0].items = "c";
  kill(1);
  submit("reboot", {});
  run_for(100s);
  restart(1);
  finish("reboot");
  EXPECT_EQ(node(0).tally.failed, 1U);
  EXPECT_EQ(node(1).tally.tasks, 1U);
  kill(1);
  submit("loss", {});
  EXPECT_LT(finish("loss"), 121s);
  EXPECT_EQ(job("loss").state, JobState::kSucceeded);
}

TEST_F(WorkerFaults, AreRetriedOutsideThePartition) {
  options_.scheduling = SchedulingMode::kLocal;
  start(2);
  nodes_[0].outcome = AttemptStatus::kWorkerFault;
  nodes_[0].items = "m";
  submit("a", {.tasks = 3});
  submit("b", {.tasks = 3});
  finish("a");
  finish("b");
  EXPECT_GT(node(0).tally.failed, 0U);
  EXPECT_EQ(node(1).tally.tasks, 6U);
}

TEST_F(Retries, FourCrashesOnTwoNodesFailTheJob) {
  start(2);
  submit("job", {.task_time = 1h});
  for (int crash = 0; crash < 4; ++crash) {
    run_for(1s);
    EXPECT_EQ(all<StartAttempt>().back().confirm_start, crash > 0);
    restart(all<StartAttempt>().back().node);
  }
  finish("job");
  EXPECT_EQ(job("job").end.reason, "poison_shard");
  EXPECT_THAT(job("job").end.message, HasSubstr("task 0 crashed 4 processes on 2 nodes"));
}

TEST_F(Retries, ASingleNodeMayCrashSixteenTimes) {
  start(1);
  submit("job", {.task_time = 1h});
  for (int crash = 0; crash < 16; ++crash) {
    run_for(1s);
    restart(0);
  }
  finish("job");
  EXPECT_THAT(job("job").end.message, HasSubstr("task 0 failed 16 times"));
}

TEST_F(Retries, ACheckpointResetsTheBudget) {
  start(2);
  submit("job", {.operation = Operation::kFit, .task_time = 100s});
  for (int crash = 0; crash < 8; ++crash) {
    run_for(9s);
    restart(all<StartAttempt>().back().node);
  }
  finish("job");
  EXPECT_EQ(job("job").state, JobState::kSucceeded);
}

TEST_F(Retries, NodesThatDieTogetherCountAsOneCrash) {
  start(6);
  submit("job", {.task_time = 5s});
  run_for(1s);
  for (int death = 0; death < 5; ++death) {
    kill(all<StartAttempt>().back().node);
  }
  finish("job");
  EXPECT_EQ(job("job").state, JobState::kSucceeded);
}

TEST_F(Retries, LostConnectionsCostNoBudget) {
  options_.capacity_timeout = Duration::max();
  start(2);
  nodes_[0].outcome = nodes_[1].outcome = AttemptStatus::kConnectionLost;
  submit("job", {});
  run_for(60s);
  EXPECT_GT(logged("task_failed"), 16U);
  nodes_[0].outcome.reset();
  finish("job");
  EXPECT_EQ(job("job").state, JobState::kSucceeded);
}

TEST_F(Retries, DivergenceNeedsASecondNodeIfThereIsOne) {
  start(3, "round-robin");
  nodes_[0].outcome = nodes_[2].outcome = AttemptStatus::kDiverged;
  submit("refuted", {});
  finish("refuted");
  EXPECT_EQ(job("refuted").state, JobState::kSucceeded);
  submit("confirmed", {});
  finish("confirmed");
  EXPECT_EQ(job("confirmed").end.reason, "diverged");
  submit("alone", {.nodes = {"n0"}});
  finish("alone");
  EXPECT_EQ(job("alone").end.reason, "diverged");
  EXPECT_EQ(logged("task_diverged"), 4U);
}

TEST_F(Retries, ALostInputFailsTheJobAtOnce) {
  start(1);
  nodes_[0].outcome = AttemptStatus::kInputLost;
  submit("job", {});
  EXPECT_LT(finish("job"), 10ms);
  EXPECT_EQ(job("job").end.reason, "data_lost");
}

TEST_F(Retries, ALostPayloadIsComputedAgainFromTheLastCommit) {
  start(1);
  nodes_[0].uploads_payloads = true;
  submit("job", {.rounds = 3, .tasks = 4});
  run_for(550ms);
  perform(scheduler_->fail("job", {"data_lost", ""}, now_));
  finish("job");
  EXPECT_EQ(job("job").state, JobState::kSucceeded);
  EXPECT_EQ(logged("results_lost"), 1U);
}

TEST_F(CircuitBreaker, DoublesUpToFiveSecondsAndCountsConcurrentFaultsOnce) {
  start(1);
  for (const auto pause : {100ms, 200ms, 400ms, 800ms, 1600ms, 3200ms, 5000ms, 5000ms}) {
    perform(scheduler_->node_served(0, "first", now_));
    perform(scheduler_->node_served(0, "second", now_));
    EXPECT_EQ(node(0).open_until, now_ + pause);
    run_for(pause);
  }
  restart(0);
  EXPECT_EQ(node(0).consecutive_faults, 0U);
}

TEST_F(CircuitBreaker, AdmitsOneProbeAndClosesOnItsResult) {
  start(1, "random", 4);
  perform(scheduler_->node_served(0, "fault", now_));
  submit("job", {.tasks = 10});
  EXPECT_THAT(idle_reasons("job"), testing::ElementsAre("set_aside"));
  run_for(150ms);
  EXPECT_EQ(node(0).attempts.size(), 1U);
  run_for(100ms);
  EXPECT_EQ(node(0).attempts.size(), 4U);
}

TEST_F(CircuitBreaker, ASilentNodeLosesItsTasksAndItsLateResultIsIgnored) {
  start(2, "round-robin");
  nodes_[0].responds = false;
  submit("job", {.task_time = 5005ms});
  run_for(3s);
  EXPECT_EQ(node(0).state, NodeState::kSuspect);
  EXPECT_TRUE(node(1).attempts.empty());
  run_for(2s);
  EXPECT_EQ(node(0).state, NodeState::kFailed);
  EXPECT_EQ(all<AbortCalls>().size(), 1U);
  finish("job");
  EXPECT_EQ(node(0).tally.tasks, 0U);
  EXPECT_EQ(node(1).tally.tasks, 1U);
  beat(0);
  EXPECT_EQ(node(0).state, NodeState::kAlive);
  EXPECT_EQ(node(0).false_suspicions, 1U);
}

}  // namespace
}  // namespace gradmill::coordinator
