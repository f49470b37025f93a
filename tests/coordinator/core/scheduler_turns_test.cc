// More jobs than there are places, memory, or room in the history.
#include <chrono>
#include <ctime>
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

/// Two jobs of a priority run at a time, and "large" has a place but no room for its data.
void add_large_job(Cluster& cluster) {
  cluster.add_node(4);
  cluster.submit("runs", 1, 60);
  cluster.submit("ends", 1, 60);
  cluster.submit("large", 3, 60);
  cluster.take_data("large");
  cluster.submit("small", 1, 60);
  cluster.cancel("ends");
  answer_cancelled(cluster);
  EXPECT_EQ(cluster.state("large"), JobState::kRunning);
  cluster.find_no_room("large");
}

TEST(SchedulerRoom, IsForTheJobThatHasAPlaceBeforeLaterOnesStart) {
  Cluster cluster("load-balancing", side_by_side(2));
  add_large_job(cluster);
  cluster.cancel("runs");
  answer_cancelled(cluster);
  cluster.set_priority({.level = -1});
  cluster.submit("less urgent", 1);
  cluster.set_priority({.level = 1});
  cluster.submit("urgent", 1);
  EXPECT_EQ(cluster.state("small"), JobState::kPending);
  EXPECT_EQ(cluster.scheduler().why_waiting(cluster.job("small"), cluster.now()),
            "is queued behind job 'large', which needs coordinator memory to load its data "
            "(--cache-bytes)");
  EXPECT_EQ(cluster.state("less urgent"), JobState::kPending);
  EXPECT_EQ(cluster.state("urgent"), JobState::kRunning);
  cluster.bring_data("large");
  EXPECT_EQ(cluster.state("small"), JobState::kRunning);
  EXPECT_EQ(cluster.state("less urgent"), JobState::kRunning);
}

SchedulerOptions with_room_for_large(SchedulerOptions options) {
  options.data_bytes_max = 0;
  for (std::uint32_t shard = 0; shard < 3; ++shard) {
    options.data_bytes_max += make_blob(shard_name("large", shard)).ref.bytes;
  }
  return options;
}

TEST(SchedulerRoom, KeepsNobodyWaitingWhileMoreUrgentJobsHaveIt) {
  Cluster cluster("load-balancing", with_room_for_large(side_by_side(2)));
  add_large_job(cluster);
  cluster.set_priority({.level = 1});
  cluster.submit("urgent", 1, 60);
  cluster.find_no_room("large");
  cluster.cancel("runs");
  answer_cancelled(cluster);
  EXPECT_EQ(cluster.state("small"), JobState::kRunning) << "to wait would help nobody";
}

TEST(SchedulerRoom, KeepsNobodyWaitingWhileEarlierJobsHaveIt) {
  Cluster cluster("load-balancing", with_room_for_large(in_turns()));
  add_large_job(cluster);
  EXPECT_FALSE(cluster.job("large").gets_next_room);
  for (int minute = 0; minute < 10; ++minute) {
    work_for(cluster, 1min);
  }
  cluster.find_no_room("large");
  EXPECT_TRUE(cluster.job("large").gets_next_room) << "'runs' has had its turn";
}

TEST(SchedulerRoom, IsGivenUpByWhoHasHadHisTurn) {
  Cluster cluster("load-balancing", in_turns());
  add_large_job(cluster);
  for (int minute = 0; minute < 9; ++minute) {
    work_for(cluster, 1min);
    cluster.find_no_room("large");
  }
  EXPECT_EQ(cluster.state("runs"), JobState::kRunning);
  work_for(cluster, 1min);
  EXPECT_FALSE(cluster.job("runs").move) << "nobody could take its place";
  cluster.find_no_room("large");
  answer_cancelled(cluster);
  EXPECT_EQ(cluster.state("runs"), JobState::kPending);
  EXPECT_EQ(cluster.state("small"), JobState::kPending);
  cluster.bring_data("large");
  EXPECT_EQ(cluster.state("small"), JobState::kRunning);
}

TEST(SchedulerRoom, IsAJobsForAWholeTurnHoweverLongItHasWaitedForIt) {
  Cluster cluster("load-balancing", in_turns());
  add_large_job(cluster);
  cluster.pass(15min);
  cluster.bring_data("large");
  for (int minute = 0; minute < 9; ++minute) {
    work_for(cluster, 1min);
    EXPECT_EQ(cluster.state("large"), JobState::kRunning) << minute;
  }
}

TEST(SchedulerRoom, IsMadeForANewcomerByWhoIsLessUrgentOrHasHadHisTurn) {
  for (const std::int32_t priority : {0, 1}) {
    Cluster cluster("load-balancing", in_turns());
    cluster.add_node(4);
    cluster.submit("runs", 1, 60);
    const std::vector<BlobRef> blobs = {make_blob(shard_name("new", 0)).ref};
    cluster.expect_newcomer(blobs, -1);
    EXPECT_FALSE(cluster.job("runs").move) << "it is more urgent";
    cluster.expect_newcomer(blobs, priority);
    EXPECT_EQ(cluster.job("runs").move.has_value(), priority == 1);
    for (int minute = 0; minute < 10 && priority == 0; ++minute) {
      work_for(cluster, 1min);
    }
    cluster.expect_newcomer(blobs, priority);
    answer_cancelled(cluster);
    EXPECT_EQ(cluster.state("runs"), JobState::kPending);
    EXPECT_THAT(cluster.scheduler().why_waiting(cluster.job("runs"), cluster.now()),
                testing::StartsWith("is waiting for a newly submitted job to load its data"));
    cluster.take_data("runs");
    cluster.set_priority({.level = priority});
    cluster.submit("new", 1);
    EXPECT_EQ(cluster.state("new"), JobState::kRunning);
    EXPECT_EQ(cluster.state("runs"), JobState::kRunning) << "it waits for room with the others";
  }
}

TEST(SchedulerRoom, IsNotKeptForANewcomerThatDoesNotCome) {
  Cluster cluster("load-balancing", in_turns());
  cluster.add_node(4);
  cluster.submit("runs", 1, 60);
  cluster.expect_newcomer({make_blob("new").ref}, 1);
  answer_cancelled(cluster);
  EXPECT_EQ(cluster.state("runs"), JobState::kPending);
  cluster.pass(1min);
  EXPECT_EQ(cluster.state("runs"), JobState::kRunning);
}

TEST(SchedulerRoom, IsNotMadeForANewcomerWhoWouldNotFitInAnyCase) {
  SchedulerOptions options = in_turns();
  options.data_bytes_max = make_blob(shard_name("runs", 0)).ref.bytes;
  Cluster cluster("load-balancing", options);
  cluster.add_node(4);
  cluster.set_priority({.level = 2});
  cluster.submit("urgent", 1, 60);
  cluster.set_priority({});
  cluster.submit("runs", 1, 60);
  cluster.expect_newcomer({make_blob("new").ref}, 1);
  EXPECT_FALSE(cluster.job("runs").move);
}

TEST(SchedulerRoom, IsKeptForANewcomerByNothingThatOthersDo) {
  Cluster cluster("load-balancing", in_turns());
  cluster.add_node(4);
  cluster.submit("runs", 1, 60);
  cluster.expect_newcomer({make_blob("new").ref}, 1);
  answer_cancelled(cluster);
  for (int n = 0; n < 6; ++n) {
    cluster.pass(10s);
    cluster.upload(make_blob("new").ref);
  }
  EXPECT_EQ(cluster.state("runs"), JobState::kPending) << "its data are on their way";
  for (int n = 0; n < 6; ++n) {
    cluster.pass(10s);
    cluster.expect_newcomer({make_blob("other").ref}, -1);
    cluster.upload(make_blob("other").ref);
  }
  EXPECT_EQ(cluster.state("runs"), JobState::kRunning);
}

/// "runs" has all the room but that for one shard, and is less urgent than what comes.
struct FullCluster : Cluster {
  static SchedulerOptions options() {
    SchedulerOptions options = with_room_for_large(side_by_side(8));
    options.data_bytes_max += make_blob(shard_name("small", 0)).ref.bytes;
    return options;
  }
  FullCluster() : Cluster("load-balancing", options()) {
    add_node(8);
    set_priority({.level = -1});
    submit("runs", 3, 60);
    set_priority({});
    pass(1s);
  }
  void expect_large() {
    std::vector<BlobRef> blobs;
    for (std::uint32_t shard = 0; shard < 3; ++shard) {
      blobs.push_back(make_blob(shard_name("large", shard)).ref);
    }
    expect_newcomer(blobs, 0);
  }
};

TEST(SchedulerRoom, StaysKeptForANewcomerWhenOthersAreSubmittedAndThoseThatFitBesideItStart) {
  FullCluster cluster;
  cluster.expect_large();
  answer_cancelled(cluster);
  cluster.submit("small", 1, 60);
  EXPECT_EQ(cluster.state("small"), JobState::kRunning);
  cluster.submit("third", 1, 60);
  EXPECT_EQ(cluster.state("third"), JobState::kPending) << "it would take of the room";
  EXPECT_EQ(cluster.state("runs"), JobState::kPending);
  cluster.submit("large", 3, 60);
  EXPECT_EQ(cluster.state("third"), JobState::kRunning);
  EXPECT_EQ(cluster.state("runs"), JobState::kRunning);
}

/// "large" has asked for room, and does not fit beside "early", which has its priority.
struct BlockedNewcomer : FullCluster {
  BlockedNewcomer() {
    cancel("runs");
    answer_cancelled(*this);
    submit("early", 2, 60);
    expect_large();
  }
};

TEST(SchedulerRoom, IsGivenToANewcomerByEqualsThatHaveComeSinceItFirstAsked) {
  BlockedNewcomer cluster;
  cluster.submit("late", 2, 60);
  cluster.expect_large();
  EXPECT_EQ(cluster.state("late"), JobState::kRunning) << "to wait would be of no use yet";
  EXPECT_FALSE(cluster.job("late").move);
  cluster.cancel("early");
  answer_cancelled(cluster);
  cluster.expect_large();
  answer_cancelled(cluster);
  EXPECT_EQ(cluster.state("late"), JobState::kPending);
  cluster.submit("large", 3, 60);
  EXPECT_EQ(cluster.state("large"), JobState::kRunning);
}

TEST(SchedulerRoom, IsNotGivenByALaterEqualThatFitsBesideTheNewcomer) {
  BlockedNewcomer cluster;
  cluster.submit("small", 1, 60);
  cluster.cancel("early");
  answer_cancelled(cluster);
  cluster.expect_large();
  EXPECT_FALSE(cluster.job("small").move);
}

TEST(SchedulerRoom, IsMadeWhileAnotherJobEndsWhoseRoomIsNotEnough) {
  FullCluster cluster;
  cluster.submit("small", 1, 60);
  cluster.cancel("small");
  cluster.expect_large();
  EXPECT_TRUE(cluster.job("runs").move);
}

TEST(SchedulerRoom, IsMadeWhileAnotherJobHasItsVersionMeasured) {
  FullCluster cluster;
  cluster.set_model("model");
  cluster.submit("small", 1, 1);
  share_step(cluster, 10ms);
  ASSERT_TRUE(cluster.has_version_to_make());
  cluster.expect_large();
  EXPECT_TRUE(cluster.job("runs").move);
}

TEST(SchedulerRoom, IsNotMadeIfThatOfAJobThatEndsIsEnough) {
  FullCluster cluster;
  cluster.set_priority({.level = -2});
  cluster.submit("small", 1, 60);
  cluster.cancel("runs");
  cluster.expect_large();
  EXPECT_FALSE(cluster.job("small").move);
}

TEST(SchedulerRoom, ThatAJobWaitsForKeepsNoneWaitingThatFitsBesideIt) {
  Cluster cluster("load-balancing", FullCluster::options());
  cluster.add_node(8);
  cluster.submit("large", 3, 60);
  cluster.set_priority({.level = 1});
  cluster.expect_newcomer({make_blob(shard_name("urgent", 0)).ref}, 1);
  answer_cancelled(cluster);
  cluster.take_data("large");
  cluster.submit("urgent", 1, 60);
  cluster.set_priority({});
  cluster.pass(1s);
  cluster.submit("later", 3, 60);
  cluster.cancel("urgent");
  answer_cancelled(cluster);
  cluster.pass(1s);
  cluster.find_no_room("large");
  ASSERT_TRUE(cluster.job("large").gets_next_room);
  cluster.submit("small", 1, 60);
  EXPECT_EQ(cluster.state("small"), JobState::kRunning);
  cluster.pass(1s);
  cluster.find_no_room("large");
  cluster.submit("third", 1, 60);
  EXPECT_EQ(cluster.state("third"), JobState::kPending) << "the two together would be in its way";
}

TEST(SchedulerRoom, ForANewcomerKeepsNoSmallJobWaitingBehindAnEqualThatHasGivenIt) {
  FullCluster cluster;
  cluster.cancel("runs");
  answer_cancelled(cluster);
  cluster.submit("equal", 3, 60);
  cluster.control("equal", JobCommand::kPause);
  answer_cancelled(cluster);
  cluster.expect_large();
  cluster.control("equal", JobCommand::kResume);
  cluster.submit("small", 1, 60);
  EXPECT_EQ(cluster.state("equal"), JobState::kPending);
  EXPECT_EQ(cluster.state("small"), JobState::kRunning);
}

TEST(SchedulerRoom, IsNotGivenInVainWhileAJobThatHasItsVersionMeasuredHoldsTooMuch) {
  Cluster cluster("load-balancing", with_room_for_large(side_by_side(2)));
  cluster.add_node(8);
  cluster.set_model("model");
  cluster.submit("measured", 1, 1);
  share_step(cluster, 10ms);
  ASSERT_TRUE(cluster.has_version_to_make());
  cluster.submit("ends", 1, 60);
  cluster.submit("large", 3, 60);
  cluster.take_data("large");
  cluster.set_priority({.level = -1});
  cluster.submit("small", 1, 60);
  cluster.cancel("ends");
  answer_cancelled(cluster);
  cluster.find_no_room("large");
  EXPECT_FALSE(cluster.job("small").move);
}

/// The job "measured" fills the room, and has done its only round.
struct MeasuringCluster : Cluster {
  MeasuringCluster() : Cluster("load-balancing", FullCluster::options()) {
    add_node(8);
    set_model("model");
    submit("measured", 3, 1);
    share_step(*this, 10ms);
  }
};

TEST(SchedulerRoom, IsGivenToAMoreUrgentJobByOneThatHasItsVersionMeasured) {
  MeasuringCluster cluster;
  ASSERT_TRUE(cluster.has_version_to_make());
  const std::vector<BlobRef> blobs = {make_blob(shard_name("urgent", 0)).ref};
  cluster.expect_newcomer(blobs, 0);
  EXPECT_FALSE(cluster.job("measured").is_version_unwanted()) << "an equal waits for its end";
  cluster.expect_newcomer(blobs, 1);
  cluster.drop_version();
  share_step(cluster, 10ms);
  EXPECT_EQ(cluster.state("measured"), JobState::kPending);
  cluster.pass(30s);  // The newcomer never comes.
  cluster.make_version();
  share_step(cluster, 10ms);
  EXPECT_EQ(cluster.state("measured"), JobState::kSucceeded);
}

TEST(SchedulerRoom, IsFreedByACancelWhileTheVersionIsMeasured) {
  MeasuringCluster cluster;
  cluster.cancel("measured");
  cluster.drop_version();
  share_step(cluster, 10ms);
  EXPECT_EQ(cluster.state("measured"), JobState::kCancelled);
}

TEST(SchedulerRoom, IsGivenAtOnceByAsManyJobsAsItTakesAndNoMore) {
  FullCluster cluster;
  cluster.cancel("runs");
  answer_cancelled(cluster);
  cluster.set_priority({.level = -1});
  for (const char* job : {"one", "two", "three", "four"}) {
    cluster.submit(job, 1, 60);
    cluster.pass(1s);
  }
  cluster.expect_large();
  for (const std::string job : {"one", "two", "three", "four"}) {
    EXPECT_EQ(cluster.job(job).move.has_value(), job != "four") << job;
  }
}

TEST(SchedulerRoom, IsNotGivenByASmallJobIfALargeOneMustGoInAnyCase) {
  FullCluster cluster;
  cluster.set_priority({.level = -2});
  cluster.submit("small", 1, 60);
  cluster.expect_large();
  EXPECT_TRUE(cluster.job("runs").move);
  EXPECT_FALSE(cluster.job("small").move);
}

TEST(SchedulerRoom, ForANewcomerKeepsNoJobWaitingThatHasTheSameData) {
  FullCluster cluster;
  cluster.expect_large();
  cluster.submit("large", 2, 60);
  EXPECT_EQ(cluster.state("large"), JobState::kRunning);
}

TEST(SchedulerRoom, ThatIsMadeIsNotFilledWithTheDataOfLessUrgentJobs) {
  Cluster cluster("load-balancing", with_room_for_large(side_by_side(2)));
  add_large_job(cluster);
  const auto may_load = [&] {
    return cluster.scheduler().may_load(cluster.job("large"), cluster.now());
  };
  EXPECT_TRUE(may_load());
  cluster.expect_newcomer({make_blob(shard_name("new", 0)).ref}, 1);
  EXPECT_FALSE(may_load());
  EXPECT_FALSE(cluster.job("large").move) << "it has no room to give";
  cluster.set_priority({.level = 1});
  cluster.submit("new", 1);
  EXPECT_TRUE(may_load());
}

TEST(SchedulerRoom, IsMadeInATimeThatGrowsWithTheJobsAndNotTheirSquare) {
  const auto processor_time = [](int jobs) {
    SchedulerOptions options = side_by_side(64);
    options.data_bytes_max = 2000;
    Scheduler scheduler(options, make_policy("random", 1));
    const TimePoint now = TimePoint{} + 1h;
    for (int job = 0; job < jobs; ++job) {
      static_cast<void>(
          scheduler.submit(submission_of_shards(std::to_string(job), job == 0 ? 2000 : 1000), now));
    }
    const std::clock_t start = std::clock();
    static_cast<void>(scheduler.newcomer_found_no_room({{sha256("new"), 1000}}, 1, now));
    const std::clock_t taken = std::clock() - start + CLOCKS_PER_SEC / 1000;
    EXPECT_TRUE(scheduler.find("0")->move);
    return taken;
  };
  EXPECT_LT(processor_time(64), 8 * 3 * processor_time(8));
}

TEST(SchedulerRoom, IsGivenUpAtOnceByWhoIsLessUrgent) {
  Cluster cluster("load-balancing", with_room_for_large(side_by_side(1)));
  cluster.add_node(4);
  cluster.submit("runs", 1, 60);
  cluster.set_priority({.level = 1});
  cluster.submit("ends", 1, 60);
  cluster.submit("large", 3, 60);
  cluster.take_data("large");
  cluster.cancel("ends");
  answer_cancelled(cluster);
  cluster.find_no_room("large");
  answer_cancelled(cluster);
  EXPECT_EQ(cluster.state("runs"), JobState::kPending);
  cluster.bring_data("large");
  EXPECT_EQ(cluster.state("runs"), JobState::kRunning);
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
