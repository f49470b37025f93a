// Several jobs at once: how they share the nodes, and that none spoils another one.
#include <chrono>
#include <map>
#include <string>
#include <string_view>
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

SchedulerOptions side_by_side(std::size_t jobs = 16) {
  return {.capacity_timeout = 60s, .detection = Cluster::no_detection(), .running_jobs_max = jobs};
}

/// Completes the offer that is out for longest, as if every task took `each`; closes rounds.
void share_step(Cluster& cluster, Duration each) {
  cluster.pass(each);
  const std::vector<TaskId> out = cluster.wanted();
  for (const TaskId& task : out) {
    if (cluster.wanted(cluster.node_of(task)).front() == task) {
      cluster.complete(task);
    }
  }
  while (cluster.has_round_to_advance()) {
    cluster.close_round();
  }
}

std::map<std::string, int> offers_of(const Cluster& cluster) {
  std::map<std::string, int> offers;
  for (const TaskId& task : cluster.wanted()) {
    ++offers[task.job];
  }
  return offers;
}

TEST(SchedulerSharing, JobsRunSideBySideAndTheNextOneWaits) {
  Cluster cluster("load-balancing", side_by_side(2));
  cluster.add_node(4);
  for (const char* job : {"a", "b", "c"}) {
    cluster.submit(job, 4);
  }
  EXPECT_EQ(cluster.state("b"), JobState::kRunning);
  EXPECT_EQ(cluster.state("c"), JobState::kPending);
  EXPECT_EQ(cluster.scheduler().jobs().ahead(cluster.job("b")), 0U);
  EXPECT_EQ(cluster.scheduler().jobs().ahead(cluster.job("c")), 2U);
  cluster.set_priority({.level = 1});
  cluster.submit("urgent", 1);
  EXPECT_EQ(cluster.state("urgent"), JobState::kRunning) << "no job of a lower priority stops it";
  EXPECT_EQ(cluster.scheduler().jobs().ahead(cluster.job("c")), 2U);
  cluster.submit("urgent too", 1);
  cluster.submit("urgent and late", 1);
  EXPECT_EQ(cluster.state("urgent too"), JobState::kRunning);
  EXPECT_EQ(cluster.state("urgent and late"), JobState::kPending);
  EXPECT_EQ(cluster.scheduler().jobs().ahead(cluster.job("urgent and late")), 2U);
  cluster.cancel("a");
  answer_cancelled(cluster);
  EXPECT_EQ(cluster.state("urgent and late"), JobState::kPending);
  EXPECT_EQ(cluster.state("c"), JobState::kRunning);
}

TEST(SchedulerSharing, SlotTimeGoesByWeight) {
  for (const char* policy : kPolicies) {
    SCOPED_TRACE(policy);
    Cluster cluster(policy, side_by_side());
    for (int node = 0; node < 3; ++node) {
      cluster.add_node();
    }
    cluster.submit("a", 240, 20);
    cluster.set_priority({.weight = 3});
    cluster.submit("b", 240, 20);
    for (int steps = 0; steps < 800; ++steps) {
      share_step(cluster, 50ms);
    }
    const auto tasks = [&](const std::string& job) {
      std::uint64_t sum = 0;
      for (NodeId node = 0; node < cluster.nodes(); ++node) {
        sum += cluster.tally(job, node).tasks;
      }
      return static_cast<double>(sum);
    };
    // Under policies that queue ahead, the last tasks of a round may all be queued at one node.
    EXPECT_NEAR(tasks("b") / tasks("a"), 3, 1) << tasks("a") << " " << tasks("b");
  }
}

TEST(SchedulerSharing, ToWaitForOnesTurnIsNoHindrance) {
  Cluster cluster("load-balancing", side_by_side());
  cluster.add_node();
  cluster.submit("a", 4);
  cluster.submit("b", 4);
  cluster.accept(cluster.only(0));
  EXPECT_EQ(cluster.only(0).job, "a");
  EXPECT_EQ(cluster.scheduler().why_waiting(cluster.job("b"), cluster.now()), "");
  cluster.down(0);
  EXPECT_THAT(cluster.scheduler().why_waiting(cluster.job("b"), cluster.now()),
              testing::StartsWith("no node can take a task: "));
}

TEST(SchedulerSharing, ANewJobGetsTheNextSlotThatFallsFree) {
  for (const char* policy : kPolicies) {
    SCOPED_TRACE(policy);
    Cluster cluster(policy, side_by_side());
    for (int node = 0; node < 2; ++node) {
      cluster.add_node();
    }
    cluster.submit("long", 100, 10);
    for (int steps = 0; steps < 5; ++steps) {
      share_step(cluster, 100ms);
    }
    cluster.submit("new", 20);
    EXPECT_EQ(offers_of(cluster)["new"], 0);
    cluster.complete(cluster.wanted().front());
    EXPECT_EQ(offers_of(cluster)["new"], 1);
  }
}

TEST(SchedulerSharing, AHigherPriorityTakesEverySlot) {
  Cluster cluster("round-robin", side_by_side());
  cluster.add_node();
  cluster.add_node();
  cluster.submit("low", 20, 2);
  cluster.set_priority({.level = 5});
  cluster.submit("high", 20);
  share_step(cluster, 50ms);
  for (int steps = 0; steps < 9; ++steps) {
    EXPECT_EQ(offers_of(cluster)["high"], 2) << steps;
    share_step(cluster, 50ms);
  }
}

TEST(SchedulerSharing, NoLongTaskSlipsInBetweenShortRounds) {
  for (const char* policy : kPolicies) {
    for (const auto& [level, task] :
         {std::pair(0, 30'000ms), {5, 30'000ms}, {0, 400ms}, {5, 400ms}}) {
      SCOPED_TRACE(policy + std::to_string(level) + ' ' + std::to_string(task.count()));
      Cluster cluster(policy, side_by_side());
      cluster.add_node();
      cluster.submit("long", 8);
      cluster.set_priority({.level = level});
      cluster.submit("short", 1, 20);
      cluster.accept(cluster.only());
      share_step(cluster, task);
      for (int round = 0; round < 10; ++round) {
        ASSERT_EQ(cluster.only().job, "short") << round;
        share_step(cluster, 10ms);
      }
      cluster.complete(cluster.only());
      EXPECT_TRUE(cluster.wanted().empty());
      cluster.pass(2s);
      EXPECT_EQ(cluster.only().job, "long") << "no slot is kept for a round that does not come";
    }
  }
}

TEST(SchedulerSharing, ASlotThatIsKeptForAJobCountsAsItsShare) {
  Cluster cluster("load-balancing", side_by_side());
  cluster.add_node();
  cluster.submit("long", 8);
  cluster.submit("short", 1, 100);
  cluster.accept(cluster.only());
  share_step(cluster, 10s);
  int rounds = 0;
  for (; cluster.only().job == "short"; ++rounds) {
    cluster.pass(1ms);
    cluster.complete(cluster.only());
    cluster.pass(500ms);
    cluster.close_round();
  }
  EXPECT_NEAR(rounds, 20, 3);
}

TEST(SchedulerSharing, SlotsHeldByOthersAreNoLackOfCapacity) {
  for (const char* policy : kPolicies) {
    SCOPED_TRACE(policy);
    Cluster cluster(policy, side_by_side());
    cluster.add_node();
    cluster.submit("long", 1, 1);
    cluster.accept(cluster.only());
    cluster.submit("short", 1);
    cluster.pass(300s);
    EXPECT_EQ(cluster.state("short"), JobState::kRunning);
    cluster.finish(cluster.only());
    EXPECT_EQ(cluster.only().job, "short");
    cluster.refuse(cluster.only());
    EXPECT_LE(time_until_end(cluster, "short", [&](const TaskId& task) { cluster.refuse(task); }),
              90s)
        << "refusals are";
    EXPECT_EQ(cluster.job("short").end.reason, "no_capacity");
  }
}

TEST(SchedulerSharing, ANodeThatFailsReleasesTheTasksOfEveryJob) {
  for (const char* policy : kPolicies) {
    SCOPED_TRACE(policy);
    Cluster cluster(policy, side_by_side());
    const NodeId a = cluster.add_node(4);
    cluster.submit("a", 2);
    cluster.submit("b", 2);
    const std::vector<TaskId> out = cluster.wanted(a);
    ASSERT_EQ(out.size(), 4U);
    const NodeId b = cluster.add_node(4);
    cluster.down(a);
    for (const TaskId& task : out) {
      EXPECT_TRUE(cluster.is_cancelled(task));
    }
    EXPECT_EQ(cluster.wanted(b).size(), 4U);
    work_off(cluster);
    cluster.close_round();
    cluster.close_round();
    EXPECT_EQ(cluster.state("a"), JobState::kSucceeded);
    EXPECT_EQ(cluster.state("b"), JobState::kSucceeded);
  }
}

TEST(SchedulerSharing, ASuspectTaskRunsAloneThoughOthersKeepTheNodesBusy) {
  for (const char* policy : kPolicies) {
    SCOPED_TRACE(policy);
    Cluster cluster(policy, side_by_side());
    cluster.add_node(2);
    cluster.add_node(2);
    cluster.submit("busy", 200, 20);
    cluster.submit("poison", 1);
    unsigned deaths = 0;
    for (int steps = 0; steps < 400 && !has_ended(cluster.state("poison")); ++steps) {
      cluster.pass(50ms);
      const std::vector<TaskId> out = cluster.wanted();
      for (const TaskId& task : out) {
        if (task.job == "busy" && !cluster.is_cancelled(task)) {
          cluster.complete(task);
        }
      }
      for (const TaskId& task : out) {
        if (task.job == "poison") {
          const NodeId node = cluster.node_of(task);
          EXPECT_TRUE(deaths < 2 || cluster.wanted(node).size() == 1) << "it does not run alone";
          cluster.accept(task);
          cluster.pass(1ms);
          cluster.restart(node);
          answer_cancelled(cluster);
          ++deaths;
        }
      }
    }
    EXPECT_EQ(cluster.job("poison").end.reason, "poison_shard");
    EXPECT_EQ(cluster.state("busy"), JobState::kRunning);
  }
}

TEST(SchedulerSharing, ADivergedJobEndsAloneAndAPausedOneGoesOn) {
  Cluster cluster("load-balancing", side_by_side());
  cluster.add_node();
  cluster.add_node();
  cluster.submit("good", 2, 2);
  cluster.submit("bad", 1);
  cluster.submit("idle", 1);
  cluster.control("idle", JobCommand::kPause);
  for (int steps = 0; steps < 10 && !has_ended(cluster.state("bad")); ++steps) {
    complete_but(cluster, "bad");
  }
  EXPECT_EQ(cluster.job("bad").end.reason, "diverged");
  EXPECT_EQ(cluster.state("idle"), JobState::kPaused);
  cluster.control("idle", JobCommand::kResume);
  for (int steps = 0; steps < 10; ++steps) {
    share_step(cluster, 10ms);
  }
  EXPECT_EQ(cluster.state("good"), JobState::kSucceeded);
  EXPECT_EQ(cluster.state("idle"), JobState::kSucceeded);
}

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
            "waits until job 'large' has room for its data in the coordinator's memory "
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

TEST(SchedulerRoom, IsMadeForANewcomerByWhoIsLessUrgentOrHasHadHisTurn) {
  for (const std::int32_t priority : {0, 1}) {
    Cluster cluster("load-balancing", in_turns());
    cluster.add_node(4);
    cluster.submit("runs", 1, 60);
    const std::vector<BlobRef> blobs = {make_blob("new").ref};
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
                testing::StartsWith("waits until a job that is being submitted has its data"));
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

TEST(SmallNode, WorksForOthersWhileTheJobThatIsTooLargeFails) {
  Cluster cluster("load-balancing", side_by_side(2));
  cluster.add_node();
  cluster.set_priority({.level = 1});
  cluster.submit("large", 3);
  cluster.set_priority({});
  cluster.submit("small", 1);
  cluster.find_too_large(cluster.only());
  EXPECT_EQ(cluster.only().job, "small");
  cluster.accept(cluster.only());
  cluster.pass(2min);
  EXPECT_EQ(cluster.state("large"), JobState::kFailed);
  EXPECT_THAT(cluster.job("large").end.message, testing::EndsWith("is too small: its limit"));
}

TEST(SmallNode, IsAskedAgainAsANewProcess) {
  Cluster cluster("load-balancing", side_by_side(2));
  const NodeId node = cluster.add_node();
  cluster.submit("large", 3);
  cluster.find_too_large(cluster.only());
  cluster.pass(10s);
  EXPECT_THAT(cluster.wanted(), testing::IsEmpty());
  cluster.restart(node);
  EXPECT_EQ(cluster.only().job, "large");
}

TEST(SmallNode, LeavesItsJobToTheNodesOfOthers) {
  for (const char* const policy : {"load-balancing", "round-robin"}) {
    Cluster cluster(policy, side_by_side(2));
    cluster.set_scheduling(SchedulingMode::kLocal);
    const NodeId small = cluster.add_node();
    cluster.submit("large", 3);
    const TaskId first = cluster.only();
    cluster.submit("other", 3, 1000);
    cluster.add_node();
    ASSERT_TRUE(cluster.scheduler().job_nodes().serves(small, cluster.job("large")));
    cluster.find_too_large(first);
    for (int step = 0; step < 20; ++step) {
      work_for(cluster, 1s);
    }
    EXPECT_EQ(cluster.state("large"), JobState::kSucceeded) << policy;
    EXPECT_EQ(cluster.tally("large", small).tasks, 0U) << policy;
  }
}

}  // namespace
}  // namespace gradmill::coordinator
