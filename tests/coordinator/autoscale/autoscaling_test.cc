#include <gmock/gmock.h>

#include "coordinator/autoscale/scaling_policy.h"
#include "coordinator/scheduler/scheduler_fixture.h"

namespace gradmill::coordinator {
namespace {

TEST(ScalingPolicy, GrowsAtOnceByWholeNodesWithinItsLimits) {
  ScalingPolicy policy({.min_nodes = 1, .max_nodes = 5, .node_slots = 4}, 0, {});
  EXPECT_EQ(policy.decide(0, {}), 1U);
  EXPECT_EQ(policy.decide(8, {}), 2U);
  EXPECT_EQ(policy.decide(9, {}), 3U);
  EXPECT_EQ(policy.decide(1000, {}), 5U);
  EXPECT_EQ(policy.decide(0, TimePoint(1h)), 1U);
}

TEST(ScalingPolicy, ReleasesOnlyCapacityThatWasIdleForTheWholeWindow) {
  ScalingPolicy policy({.max_nodes = 5, .scale_down_after = 60s}, 0, {});
  EXPECT_EQ(policy.decide(3, TimePoint(0s)), 3U);
  EXPECT_EQ(policy.decide(0, TimePoint(10s)), 3U);
  EXPECT_EQ(policy.decide(3, TimePoint(20s)), 3U);
  EXPECT_EQ(policy.decide(1, TimePoint(79s)), 3U);
  EXPECT_EQ(policy.decide(0, TimePoint(80s)), 1U);
  EXPECT_EQ(policy.decide(0, TimePoint(139s)), 0U);
}

TEST(ScalingPolicy, ANewLeaderKeepsTheExistingNodesForOneWindow) {
  ScalingPolicy policy({.max_nodes = 5, .scale_down_after = 60s}, 7, {});
  EXPECT_EQ(policy.decide(0, TimePoint(59s)), 5U);
  EXPECT_EQ(policy.decide(0, TimePoint(60s)), 0U);
}

class Autoscaling : public SchedulerFixture {};

TEST_F(Autoscaling, DemandCountsQueuedAndRunningTasksButNotPausedJobs) {
  start(2);
  kill(1);
  submit("first", {.tasks = 5, .task_time = 30s});
  submit("second", {.tasks = 2, .task_time = 30s});
  run_for(1s);
  EXPECT_EQ(scheduler_->load().demanded_slots, 7U);
  EXPECT_EQ(scheduler_->load().live_nodes, 1U);
  control("first", JobCommand::kPause);
  run_for(1s);
  EXPECT_EQ(scheduler_->load().demanded_slots, 2U);
}

TEST_F(Autoscaling, TheCapacityTimeoutPausesWhileNodesAreOnTheirWay) {
  options_.capacity_timeout = 60s;
  start(0);
  submit("job", {});
  run_for(20s);
  perform(scheduler_->set_provisioning({.expects_nodes = true}, now_));
  run_for(5min);
  perform(scheduler_->set_provisioning({.notice = "quota exceeded"}, now_));
  EXPECT_NEAR(to_seconds(finish("job")), 40, 0.1);
  EXPECT_THAT(job("job").end.message, testing::HasSubstr("quota exceeded"));
}

TEST_F(Autoscaling, ErrorsFailAJobWithoutAnExplicitTimeout) {
  start(0);
  submit("job", {});
  run_for(5min);
  perform(scheduler_->set_provisioning({.notice = "quota exceeded"}, now_));
  EXPECT_NEAR(to_seconds(finish("job")), 60, 0.1);
}

}  // namespace
}  // namespace gradmill::coordinator
