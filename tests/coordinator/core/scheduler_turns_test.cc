// More jobs than may run at once, or than are retained.
#include <chrono>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "coordinator/core/cluster.h"
#include "coordinator/core/drive.h"
#include "coordinator/core/kinds/training.h"

namespace gradmill::coordinator {
namespace {

using namespace std::chrono_literals;

/// Two jobs run at a time, for ten minutes or five rounds, whichever is longer.
SchedulerOptions in_turns() {
  SchedulerOptions options = side_by_side(2);
  options.capacity_timeout = 100h;  // Tasks take long.
  options.turn = 10min;
  options.turn_rounds = 5;
  return options;
}

/// Every node does a task, and acknowledges what is cancelled.
void work_for(Cluster& cluster, Duration each) {
  share_step(cluster, each);
  answer_cancelled(cluster);
}

TEST(SchedulerTurns, LongJobsLetThoseThatWaitRun) {
  Cluster cluster("load-balancing", in_turns());
  cluster.add_node();
  cluster.add_node();
  cluster.submit("a", 1, 60);
  cluster.pass(5min);
  cluster.submit("b", 1, 60);
  cluster.submit("c", 1, 60);
  std::map<std::string, int> minutes;
  for (int minute = 0; minute < 90; ++minute) {
    work_for(cluster, 1min);
    for (const char* job : {"a", "b", "c"}) {
      minutes[job] += cluster.state(job) == JobState::kRunning ? 1 : 0;
    }
    if (minute == 7) {
      EXPECT_EQ(cluster.state("a"), JobState::kPending) << "it began first";
      EXPECT_EQ(cluster.state("b"), JobState::kRunning);
      EXPECT_EQ(cluster.state("c"), JobState::kRunning);
    }
  }
  for (const char* job : {"a", "b", "c"}) {
    EXPECT_NEAR(minutes[job], 60, 10) << job;
  }
  for (int steps = 0; steps < 200; ++steps) {
    work_for(cluster, 1min);
  }
  for (const char* job : {"a", "b", "c"}) {
    EXPECT_EQ(cluster.state(job), JobState::kSucceeded) << job;
  }
}

TEST(SchedulerTurns, EndOnlyForThoseOfTheSamePriorityAndAfterSomeRounds) {
  Cluster cluster("load-balancing", in_turns());
  cluster.add_node();
  cluster.add_node();
  cluster.submit("a", 1, 60);
  cluster.submit("b", 1, 60);
  for (int steps = 0; steps < 4; ++steps) {
    work_for(cluster, 1h);
  }
  cluster.set_priority({.level = 1});
  cluster.submit("urgent", 1, 60);
  cluster.pass(1h);
  EXPECT_EQ(cluster.state("urgent"), JobState::kRunning);
  cluster.set_priority({});
  cluster.submit("c", 1);
  cluster.submit("d", 1);
  EXPECT_EQ(cluster.state("a"), JobState::kRunning) << "most of its time would be lost";
  EXPECT_EQ(cluster.state("c"), JobState::kPending);
  for (int steps = 0; steps < 200 && !has_ended(cluster.state("d")); ++steps) {
    work_for(cluster, 1min);
  }
  EXPECT_EQ(cluster.state("c"), JobState::kSucceeded);
  EXPECT_EQ(cluster.state("d"), JobState::kSucceeded);
}

TEST(SchedulerTurns, ACommandWhileAJobGivesItsPlaceUpIsObeyed) {
  for (const auto& [command, state] : {std::pair{JobCommand::kCancel, JobState::kCancelled},
                                       std::pair{JobCommand::kPause, JobState::kPaused},
                                       std::pair{JobCommand::kResume, JobState::kPending}}) {
    SCOPED_TRACE(name_of(state));
    SchedulerOptions options = in_turns();
    options.running_jobs_max = 1;
    Cluster cluster("load-balancing", options);
    cluster.add_node();
    cluster.submit("a", 1, 60);
    cluster.submit("b", 1, 60);
    while (!cluster.job("a").move) {
      ASSERT_LT(training_of(cluster.job("a"))->durable().round, 20U);
      cluster.pass(1min);
      if (!cluster.job("a").move) {
        cluster.complete(cluster.only());
        cluster.close_round();
      }
    }
    EXPECT_EQ(cluster.state("a"), JobState::kRunning) << "its node has yet to answer";
    cluster.control("a", JobCommand::kPause);
    cluster.control("a", command);
    answer_cancelled(cluster);
    EXPECT_EQ(cluster.state("a"), state);
    EXPECT_FALSE(cluster.job("a").move);
    EXPECT_EQ(cluster.state("b"), JobState::kRunning);
  }
}

TEST(SchedulerTurns, ACancelInterruptsTheEvaluationOfAVersion) {
  Cluster cluster("load-balancing", in_turns());
  cluster.add_node(8);
  cluster.set_model("model");
  cluster.submit("measured", 3, 1);
  share_step(cluster, 10ms);
  cluster.cancel("measured");
  cluster.drop_version();
  share_step(cluster, 10ms);
  EXPECT_EQ(cluster.state("measured"), JobState::kCancelled);
}

/// A cluster of one node that keeps one job.
class SchedulerRetention : public testing::Test {
 protected:
  SchedulerRetention() : cluster_("load-balancing", keeping_one()) { cluster_.add_node(); }

  static SchedulerOptions keeping_one() {
    SchedulerOptions options = side_by_side();
    options.retention.jobs = 1;
    return options;
  }
  void run(const std::string& job) {
    cluster_.submit(job, 1);
    share_step(cluster_, 10ms);
  }
  auto kept_later() {
    cluster_.pass(2min);
    cluster_.pulse();
    return cluster_.scheduler().jobs().ended();
  }

  Cluster cluster_;
};

TEST_F(SchedulerRetention, LetsNoResultGoForAJobWhoseEndTookLong) {
  run("unread");
  cluster_.pass(2min);
  cluster_.submit("slow", 1);
  cluster_.hold_saves();
  share_step(cluster_, 10ms);
  cluster_.pass(2min);
  cluster_.save_all();
  cluster_.take_result("slow");
  EXPECT_THAT(kept_later(), testing::ElementsAre("unread"));
}

TEST_F(SchedulerRetention, LetsNoResultGoForAJobWhoseOwnIsAboutToBeTaken) {
  run("unread");
  EXPECT_THAT(kept_later(), testing::ElementsAre("unread"));
  run("taken");
  cluster_.take_result("taken");
  EXPECT_THAT(kept_later(), testing::ElementsAre("unread"));
  run("unread too");
  EXPECT_THAT(kept_later(), testing::ElementsAre("unread too"));
}

TEST_F(SchedulerRetention, KeepsWhatACancelledJobHasLearnedAsAnyResult) {
  run("old");
  cluster_.submit("cancelled", 1, 100);
  share_step(cluster_, 10ms);
  cluster_.cancel("cancelled");
  answer_cancelled(cluster_);
  EXPECT_THAT(kept_later(), testing::ElementsAre("cancelled"));
}

TEST_F(SchedulerRetention, WarnsOfEachResultThatGoesUnfetched) {
  for (const char* const job : {"unread", "taken", "last"}) {
    run(job);
  }
  cluster_.take_result("taken");
  EXPECT_THAT(kept_later(), testing::ElementsAre("last"));
  std::vector<std::string> warnings;
  for (const Note& note : cluster_.notes()) {
    if (note.event.warning) {
      warnings.push_back(note.event.message);
    }
  }
  EXPECT_THAT(warnings, testing::ElementsAre(testing::StartsWith("job unread was deleted")));
}

}  // namespace
}  // namespace gradmill::coordinator
