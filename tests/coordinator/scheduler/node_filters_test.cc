// Rule 7: --node and local mode.
#include <map>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "coordinator/scheduler/node_partition.h"
#include "coordinator/scheduler/scheduler_fixture.h"

namespace gradmill::coordinator {
namespace {

using sched::Partition;
using sched::partition_nodes;
using testing::Contains;
using NodeFilters = SchedulerFixture;

TEST(NodePartition, FollowsTheDemandsWithAtLeastOneNodeEach) {
  EXPECT_EQ(partition_nodes({0, 1, 2, 3, 4}, {{1, 2}, {2, 3}}, {}),
            (Partition{{1, {0, 1}}, {2, {2, 3, 4}}}));
  EXPECT_EQ(partition_nodes({0, 1, 2}, {{1, 1000}, {2, 1}}, {}),
            (Partition{{1, {0, 1}}, {2, {2}}}));
}

TEST(NodePartition, MovesAsFewNodesAsPossible) {
  EXPECT_EQ(partition_nodes({0, 1, 3, 4}, {{1, 1}, {2, 1}}, {{1, {2, 3}}, {2, {0, 1}}}),
            (Partition{{1, {3, 4}}, {2, {0, 1}}}));
}

TEST(NodePartition, SharesScarceNodesEvenlyAndStably) {
  const std::map<JobNumber, double> demands = {{1, 1}, {2, 1}, {3, 1}, {4, 1}};
  const Partition expected = {{1, {0}}, {2, {1}}, {3, {0}}, {4, {1}}};
  EXPECT_EQ(partition_nodes({0, 1}, demands, {}), expected);
  EXPECT_EQ(partition_nodes({0, 1}, demands, expected), expected);
}

TEST_F(NodeFilters, MatchNamesAndAddresses) {
  start(3);
  submit("job", {.tasks = 10, .nodes = {"n0", "node:3"}});
  EXPECT_THAT(idle_reasons("job"), testing::ElementsAre("", "filtered", ""));
  finish("job");
  EXPECT_EQ(node(1).tally.tasks, 0U);
}

TEST_F(NodeFilters, PretrainedJobsNeedARuntimeAndReportMixedRuntimes) {
  const auto notice = [&] { return scheduler_->activity(job("job"), now_).notice; };
  const auto install = [&](NodeId id, const char* runtime) {
    nodes_[id].beat.hello.runtime = runtime;
    restart(id);
  };
  start(3);
  submit("job", {.operation = Operation::kPredict, .tasks = 20, .runs_backbone = true});
  EXPECT_THAT(notice(), testing::HasSubstr(std::string(kInstallPretrained)));
  install(0, "one");
  EXPECT_EQ(notice(), "");
  EXPECT_THAT(idle_reasons("job"), testing::ElementsAre("", "filtered", "filtered"));
  install(1, "another");
  EXPECT_THAT(notice(), testing::HasSubstr("mixed runtimes"));
  finish("job");
  EXPECT_EQ(job("job").state, JobState::kSucceeded);
  EXPECT_EQ(node(2).tally.tasks, 0U);
}

TEST_F(NodeFilters, ImageNetworksTrainOnOneRuntime) {
  start(3);
  nodes_[1].beat.hello.finetune_runtime = "torch 1";
  nodes_[2].beat.hello.finetune_runtime = "torch 2";
  restart(1);
  restart(2);
  submit("job", {.tasks = 6, .finetune_runtime = "torch 2"});
  const std::vector<NodeExplanation> nodes = scheduler_->explain(job("job"), now_);
  EXPECT_THAT(nodes.at(0).message, testing::HasSubstr(std::string(kInstallFinetune)));
  EXPECT_THAT(nodes.at(1).message, testing::HasSubstr("(torch 1) than the job (torch 2)"));
  finish("job");
  EXPECT_EQ(node(2).tally.tasks, 6U);
}

TEST_F(NodeFilters, JobsConfinedToOneSlotDoNotStarveEachOther) {
  start(5);
  submit("wide", {.tasks = 1000, .task_time = 500ms});
  submit("older", {.tasks = 1000, .task_time = 500ms, .nodes = {"n0"}});
  submit("newer", {.tasks = 1000, .task_time = 500ms, .nodes = {"n0"}});
  run_for(30s);
  EXPECT_NEAR(results("newer"), 30, 2);
}

TEST_F(NodeFilters, LocalModeRepartitionsWhenNodesAndJobsChange) {
  start(4);
  submit("light", {.tasks = 1000});
  submit("heavy", {.tasks = 1000, .priority = {.weight = 3}});
  perform(scheduler_->set_scheduling(SchedulingMode::kLocal, now_));
  run_for(200ms);
  EXPECT_THAT(idle_reasons("light"), Contains("other_jobs_node").Times(3));
  kill(0);
  run_for(200ms);
  EXPECT_THAT(idle_reasons("light"), Contains("other_jobs_node").Times(2));
  control("heavy", JobCommand::kCancel);
  run_for(200ms);
  EXPECT_THAT(idle_reasons("light"), Contains("").Times(3));
}

TEST_F(NodeFilters, LocalModeGivesACostlierModelMoreNodes) {
  options_.scheduling = SchedulingMode::kLocal;
  start(4);
  submit("cheap", {.operation = Operation::kPredict, .tasks = 1000});
  submit("costly", {.operation = Operation::kPredict, .tasks = 1000, .task_time = 300ms});
  run_for(3s);
  EXPECT_THAT(idle_reasons("costly"), Contains("").Times(3));
}

TEST_F(NodeFilters, LocalModeDoesNotConfineAJobToABrokenNode) {
  options_.scheduling = SchedulingMode::kLocal;
  start(2);
  nodes_[1].outcome = AttemptStatus::kNodeError;
  submit("first", {.tasks = 1000});
  submit("second", {.tasks = 5});
  finish("second");
  EXPECT_EQ(job("second").state, JobState::kSucceeded);
}

}  // namespace
}  // namespace gradmill::coordinator
