// Cluster membership.
#include <variant>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "coordinator/scheduler/scheduler_fixture.h"

namespace gradmill::coordinator {
namespace {

using Members = SchedulerFixture;

TEST_F(Members, AnotherKernelGetsNoTasks) {
  start(1);
  nodes_[0].beat.hello.kernel_id = "another";
  restart(0);
  submit("job", {});
  EXPECT_TRUE(all<StartAttempt>().empty());
  EXPECT_THAT(scheduler_->activity(job("job"), now_).notice,
              testing::HasSubstr("its kernel 'another'"));
}

TEST_F(Members, OnlyUnlistedNodesAreForgotten) {
  start(1);
  add_node(NodeSource::kJoined);
  kill(0);
  kill(1);
  run_for(10min);
  EXPECT_TRUE(std::holds_alternative<NodeRemoved>(all<Save>().back().record));
  beat(1);
  EXPECT_THAT(scheduler_->nodes(), testing::ElementsAre(&node(0)));
  EXPECT_EQ(node(1).state, NodeState::kLeft);
}

TEST_F(Members, ARemovedNodeFinishesItsTaskAndReturnsOnlyAsANewProcess) {
  start(1);
  submit("job", {.tasks = 2});
  perform(scheduler_->remove_node(0, now_));
  EXPECT_TRUE(std::holds_alternative<NodeTakenOut>(all<Save>().back().record));
  perform(scheduler_->announce_node(node(0).address, "process0", now_));
  run_for(5s);
  EXPECT_EQ(results("job"), 1);
  perform(scheduler_->announce_node(node(0).address, "process0+", now_));
  restart(0);
  EXPECT_LT(finish("job"), 110ms);
}

TEST_F(Members, ARemovalSurvivesARestartUntilAUserAddsTheNode) {
  start(0);
  perform(scheduler_->restore({}, {{{"node", 1}, NodeSource::kJoined, true, "process0"}}, now_));
  add_node();
  EXPECT_EQ(node(0).state, NodeState::kLeft);
  perform(scheduler_->add_node({"node", 1}, NodeSource::kAdded, now_));
  beat(0);
  EXPECT_EQ(node(0).state, NodeState::kAlive);
}

TEST_F(Members, AProcessWithTwoAddressesIsOneNode) {
  start(2);
  nodes_[1].beat = nodes_[0].beat;
  beat(1);
  EXPECT_EQ(node(1).duplicate_of, 0U);
  submit("job", {.tasks = 10});
  run_for(550ms);
  EXPECT_EQ(results("job"), 5);
  kill(0);
  finish("job");
  const NodeTallies tallies = scheduler_->tallies(job("job"));
  EXPECT_EQ(tallies.size(), 1U);
  EXPECT_EQ(tallies.at("node:2").tasks, 10U);
}

TEST_F(Members, ARemovedProcessCannotReturnAtAnotherAddress) {
  start(2);
  perform(scheduler_->remove_node(0, now_));
  nodes_[1].beat = nodes_[0].beat;
  beat(1);
  EXPECT_TRUE(node(1).removed);
}

TEST_F(Members, LeavingIsNoFailure) {
  start(1);
  submit("job", {});
  nodes_[0].beat.leaving = true;
  beat(0);
  kill(0);
  EXPECT_EQ(node(0).state, NodeState::kLeft);
  EXPECT_EQ(node(0).tally.failed, 0U);
}

TEST_F(Members, ASuspendedCoordinatorBlamesNeitherNodesNorJobs) {
  start(1);
  submit("job", {.nodes = {"absent"}});
  now_ += 1h;
  scheduler_->extend_timeouts(1h, now_);
  perform(scheduler_->tick(now_));
  EXPECT_EQ(node(0).state, NodeState::kAlive);
  EXPECT_FALSE(job("job").changing_state);
}

}  // namespace
}  // namespace gradmill::coordinator
