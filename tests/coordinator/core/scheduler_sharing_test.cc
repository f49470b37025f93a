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

namespace gradmill::coordinator {
namespace {

using namespace std::chrono_literals;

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
              testing::StartsWith("no node can accept a task: "));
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

/// A training of so much work that it is guessed to be long, and that its nodes seem to be fast.
JobSpecification much_work() {
  JobSpecification like;
  like.training().rounds = 100;
  like.training().rule.epochs = 1'000'000;
  return like;
}

/// A job "long" of tasks that take 2 s beside a job "short", whose tasks take 2 ms.
class LongAndShort {
 public:
  explicit LongAndShort(Cluster& cluster) : cluster_(cluster) {}

  /// Lets so much time pass, in which "short" has `pause` between its rounds.
  void run(Duration time, Duration pause) {
    for (const TimePoint end = cluster_.now() + time; cluster_.now() < end; cluster_.pass(2ms)) {
      for (const TaskId& task : cluster_.wanted()) {
        const auto [began, is_new] = began_.try_emplace(task, cluster_.now());
        if (is_new) {
          cluster_.accept(task);
        }
        if (!cluster_.is_cancelled(task) &&
            cluster_.now() - began->second >= (task.job == "long" ? 2000ms : 2ms)) {
          cluster_.finish(task);
          ++tasks[task.job];
          last_short_ = task.job == "short" ? cluster_.now() : last_short_;
        }
      }
      answer_cancelled(cluster_);
      while (cluster_.has_round_to_advance() && cluster_.now() - last_short_ >= pause) {
        cluster_.close_round();
      }
    }
  }

  std::map<std::string, int> tasks;  ///< That are done, by job.

 private:
  Cluster& cluster_;
  std::map<TaskId, TimePoint> began_;
  TimePoint last_short_{};
};

/// An urgent job of short rounds waits for the first task of "long", and for no other.
void expect_slot_for_short_rounds(Cluster& cluster) {
  cluster.set_priority({.level = 100});
  cluster.submit("short", 1, 100'000);
  LongAndShort jobs(cluster);
  jobs.run(6s, 2ms);
  EXPECT_GT(jobs.tasks["short"], 600) << "of 666 after the first long task";
}

TEST(SchedulerSharing, AJobThatMostlyPausesLeavesOthersHalfOfTheTimeHoweverUrgentItIs) {
  for (const JobPriority priority : {JobPriority{.level = 100}, JobPriority{.weight = 1000}}) {
    Cluster cluster("load-balancing", side_by_side());
    cluster.add_node();
    cluster.submit_prediction("long", 1000, 10);
    cluster.set_priority(priority);
    cluster.submit("short", 1, 100'000);
    LongAndShort jobs(cluster);
    jobs.run(40s, 400ms);
    EXPECT_NEAR(jobs.tasks["long"], 11, 2) << "of 20 alone";
    EXPECT_NEAR(jobs.tasks["short"], 50, 10) << "of 100 alone";
  }
}

TEST(SchedulerSharing, AGuessThatIsFarTooHighDoesNotKeepAJobFromItsFirstTask) {
  Cluster cluster("load-balancing", side_by_side());
  cluster.add_node();
  cluster.set_priority({.level = 100});
  cluster.submit("short", 1, 100'000);
  LongAndShort jobs(cluster);
  jobs.run(1s, 50ms);
  cluster.set_priority({});
  cluster.submit("long", 1, much_work());
  jobs.run(20s, 50ms);
  EXPECT_GE(jobs.tasks["long"], 4) << "of 10 alone";
}

TEST(SchedulerSharing, NoSlotIsKeptForAJobAtANodeThatIsTooSmallForIt) {
  for (const char* policy : kPolicies) {
    SCOPED_TRACE(policy);
    Cluster cluster(policy, side_by_side());
    cluster.add_node();
    const NodeId small = cluster.add_node();
    cluster.set_priority({.level = 1});
    cluster.submit("short", 600, 1);
    cluster.find_too_large(cluster.wanted(small).at(0));
    LongAndShort jobs(cluster);
    jobs.run(100ms, 0ms);
    cluster.set_priority({});
    cluster.submit("long", 2, much_work());
    jobs.run(2100ms, 0ms);
    EXPECT_EQ(jobs.tasks["long"], 1);
    EXPECT_GT(jobs.tasks["short"], 540) << "of 550";
  }
}

TEST(SchedulerSharing, ShortRoundsFindTheSlotThatIsKeptForThemInEveryModeAndPolicy) {
  for (const char* policy : kPolicies) {
    for (const auto& [mode, nodes] :
         {std::pair(SchedulingMode::kGlobal, 2), {SchedulingMode::kLocal, 1}}) {
      SCOPED_TRACE(policy + std::to_string(nodes));
      Cluster cluster(policy, side_by_side());
      cluster.set_scheduling(mode);
      for (int node = 0; node < nodes; ++node) {
        cluster.add_node();
      }
      cluster.submit_prediction("long", 1000, 10);
      expect_slot_for_short_rounds(cluster);
    }
  }
}

TEST(SchedulerSharing, AJobThatWasPausedDoesNotPayForThatTime) {
  Cluster cluster("load-balancing", side_by_side());
  cluster.add_node();
  const NodeId small = cluster.add_node();
  cluster.submit_prediction("long", 100'000, 10);
  cluster.find_too_large(cluster.wanted(small).at(0));
  cluster.submit("short", 1, 100'000);
  LongAndShort jobs(cluster);
  jobs.run(3s, 0ms);
  cluster.control("short", JobCommand::kPause);
  jobs.run(30s, 0ms);
  cluster.control("short", JobCommand::kResume);
  cluster.remove_node(small);
  jobs.tasks.clear();
  jobs.run(10s, 0ms);
  EXPECT_GT(jobs.tasks["short"], 1000) << "of 2500 with half of the time";
}

TEST(SchedulerSharing, AnotherPolicyPlacesAnewWhatWasQueued) {
  Cluster cluster("round-robin", side_by_side());
  cluster.add_node();
  cluster.submit("a", 4);
  cluster.set_policy("load-balancing");
  cluster.add_node();
  EXPECT_EQ(cluster.wanted().size(), 2U);
}

TEST(SchedulerSharing, ASmallLastBatchDoesNotMakeAJobOneOfShortTasks) {
  Cluster cluster("load-balancing", side_by_side());
  cluster.add_node();
  cluster.submit_prediction("long", 50'001, 10'000);
  expect_slot_for_short_rounds(cluster);
}

TEST(SchedulerSharing, TheTimeInWhichTheCoordinatorWasStoppedIsChargedToNoJob) {
  Cluster cluster("load-balancing", side_by_side());
  cluster.add_node();
  cluster.submit("a", 4, 1000);
  cluster.submit("b", 4, 1000);
  for (int steps = 0; steps < 20; ++steps) {
    share_step(cluster, 100ms);
  }
  cluster.stop_for(40s);
  std::map<std::string, int> tasks;
  for (int steps = 0; steps < 40; ++steps) {
    ++tasks[cluster.only().job];
    share_step(cluster, 100ms);
  }
  EXPECT_NEAR(tasks["a"], tasks["b"], 6);
}

TEST(SchedulerSharing, ShortTasksDoNotWaitBehindAnUrgentLongOneWhileANodeIsIdle) {
  for (const char* policy : kPolicies) {
    SCOPED_TRACE(policy);
    Cluster cluster(policy, side_by_side());
    cluster.add_node();
    cluster.add_node();
    cluster.set_priority({.level = 1});
    cluster.submit("long", 1, much_work());
    LongAndShort jobs(cluster);
    jobs.run(3s, 0ms);
    cluster.set_priority({});
    cluster.submit("short", 3, 100'000);
    jobs.run(20s, 0ms);
    EXPECT_GE(jobs.tasks["long"], 11);
    EXPECT_GT(jobs.tasks["short"], 4500) << "of 5000";
  }
}

TEST(SchedulerSharing, ANodeThatWasMeasuredByTinyTasksIsNotTooSlowForLargeOnes) {
  Cluster cluster("load-balancing", side_by_side());
  cluster.add_node(2);
  cluster.add_node(2);
  cluster.submit("short", 1, 100'000);
  LongAndShort jobs(cluster);
  jobs.run(1s, 0ms);
  cluster.submit("long", 3, much_work());
  jobs.run(21s, 0ms);
  EXPECT_EQ(jobs.tasks["long"], 30) << "three slots are its own";
  EXPECT_GT(jobs.tasks["short"], 5000) << "of 5500";
}

TEST(SchedulerSharing, TheFirstTaskOfAJobTakesAFreeSlotBesideLongTasks) {
  for (const char* policy : kPolicies) {
    SCOPED_TRACE(policy);
    Cluster cluster(policy, side_by_side());
    cluster.add_node();
    cluster.add_node();
    cluster.submit("long", 1, much_work());
    LongAndShort jobs(cluster);
    jobs.run(2100ms, 0ms);
    cluster.set_priority({.level = 100});
    for (const char* job : {"a", "b", "c", "d", "e", "f"}) {
      cluster.submit(job, 1, 1);
      jobs.run(10ms, 0ms);
      EXPECT_EQ(jobs.tasks[job], 1) << job;
    }
  }
}

TEST(SchedulerSharing, TasksOfManyStepsAreKnownToBeLongBeforeTheFirstOne) {
  Cluster cluster("load-balancing", side_by_side());
  cluster.add_node();
  cluster.set_priority({.level = 1});
  cluster.submit("short", 1, 20);
  share_step(cluster, 10ms);
  JobSpecification like;
  like.training().rounds = 1;
  like.training().rule.optimizer = ml::Optimizer::kSgd;
  like.training().rule.steps_per_round = 5000;
  like.training().rule.batch_size = 4;
  cluster.set_priority({});
  cluster.submit("long", 1, like);
  share_step(cluster, 10ms);
  EXPECT_EQ(cluster.only().job, "short");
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

TEST(SchedulerSharing, ANodeThatDiesOfEveryTaskFailsNoJobWhileAnotherIsBusy) {
  SchedulerOptions options = side_by_side();
  options.capacity_timeout = 10s;
  Cluster cluster("load-balancing", options);
  cluster.add_node(2);
  cluster.submit("long", 2, 1);
  const std::vector<TaskId> long_tasks = cluster.wanted();
  cluster.accept(long_tasks[0]);
  cluster.accept(long_tasks[1]);
  cluster.add_node();
  cluster.submit("short", 2, 1);
  for (int steps = 0; steps < 60; ++steps) {
    for (const TaskId& task : cluster.wanted(1)) {
      cluster.accept(task);
      cluster.pass(1ms);
      cluster.restart(1);
      answer_cancelled(cluster);
    }
    cluster.pass(10ms);
  }
  cluster.finish(long_tasks[0]);
  cluster.pass(20s);
  cluster.finish(long_tasks[1]);
  ASSERT_EQ(cluster.state("short"), JobState::kRunning);
  EXPECT_EQ(cluster.node_of(cluster.only()), 0U);
}

TEST(SchedulerSharing, ANodeThatRefusesAllIsNotAskedForEachOfThousandsOfBatches) {
  Cluster cluster("load-balancing", side_by_side());
  cluster.add_node();
  cluster.add_node();
  cluster.submit_prediction("rows", 40'000, 10);
  cluster.accept(cluster.only(0));
  int refusals = 0;
  for (int step = 0; step < 100; ++step) {
    for (; !cluster.wanted(1).empty() && refusals < 1000; ++refusals) {
      cluster.refuse(cluster.only(1));
    }
    cluster.pass(100ms);
  }
  EXPECT_LT(refusals, 1000) << "in ten seconds";
  cluster.pass(1s);
  cluster.complete(cluster.only(1));
  EXPECT_EQ(cluster.wanted(1).size(), 1U) << "once it takes one, it gets the next";
}

TEST(SchedulerSharing, ANodeOfWhichAnotherCoordinatorHoldsOneSlotGetsTasksForTheOther) {
  Cluster cluster("load-balancing", side_by_side());
  cluster.add_node(2);
  cluster.submit("job", 10, 1);
  for (int step = 0; step < 8; ++step) {
    cluster.pass(1ms);
    const std::vector<TaskId> tasks = cluster.wanted();
    ASSERT_GE(tasks.size(), 2U) << "no pause after " << step << " tasks";
    if (step % 2 == 0) {
      cluster.turn_away(tasks[1]);
      cluster.complete(tasks[0]);
    } else {
      cluster.complete(tasks[0]);
      cluster.turn_away(tasks[1]);
    }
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

}  // namespace
}  // namespace gradmill::coordinator
