// A node that is too small for a job, or has no memory for it at present.
#include <chrono>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "coordinator/core/cluster.h"
#include "coordinator/core/drive.h"

namespace gradmill::coordinator {
namespace {

using namespace std::chrono_literals;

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
  EXPECT_THAT(cluster.job("large").end.message,
              testing::EndsWith("has too little memory: its limit"));
}

TEST(SmallNode, IsAskedOnceMoreWhenTheLargeOneDiesHoweverOftenThatIsFoundDead) {
  Cluster cluster("round-robin");
  const NodeId small = cluster.add_node();
  const NodeId large = cluster.add_node();
  cluster.submit("job", 3);
  cluster.find_too_large(cluster.only(small));
  cluster.complete(cluster.only(large));
  for (int beats = 0; beats < 600; ++beats) {
    cluster.down(large);
    for (const TaskId& task : cluster.wanted(small)) {
      cluster.accept(task);
      cluster.find_too_large(task);
    }
    cluster.pass(250ms);
  }
  EXPECT_EQ(cluster.job("job").end.reason, "no_capacity");
  EXPECT_EQ(cluster.tally("job", small).failed, 2U);
}

TEST(SmallNode, IsSoonBackFromEachJobForWhichItHasNoMemory) {
  Cluster cluster("load-balancing");
  cluster.add_node();
  for (const char* job : {"first", "second", "third"}) {
    cluster.submit(job, 1);
    for (const Duration aside : {100ms, 200ms, 400ms, 800ms}) {
      ASSERT_EQ(cluster.wanted().size(), 1U) << job;
      cluster.lack_memory(cluster.only());
      cluster.pass(aside - 1ns);
      EXPECT_EQ(cluster.wanted().size(), 0U) << job;
      cluster.pass(1ns);
    }
    EXPECT_EQ(cluster.state(job), JobState::kFailed);
  }
}

TEST(SmallNode, IsLeftAsideForLongerAndLongerIfOthersCanDoTheJob) {
  Cluster cluster("round-robin");
  const NodeId small = cluster.add_node();
  const NodeId large = cluster.add_node();
  cluster.submit("job", 2, 2);
  cluster.complete(cluster.only(large));
  cluster.lack_memory(cluster.only(small));
  cluster.complete(cluster.only(large));
  cluster.pass(100ms);
  cluster.close_round();
  cluster.lack_memory(cluster.only(small));
  EXPECT_EQ(cluster.scheduler().nodes().at(small).aside_until, cluster.now() + 200ms);
}

TEST(SmallNode, WorksForOthersWhileItHasNoMemoryForAnUrgentJob) {
  Cluster cluster("load-balancing", side_by_side());
  const NodeId small = cluster.add_node();
  const NodeId large = cluster.add_node();
  cluster.submit("other", 1000, 1);
  cluster.set_priority({.level = 1});
  cluster.submit("urgent", 1000, 1);
  for (int steps = 0; steps < 200; ++steps) {
    cluster.pass(50ms);
    for (const TaskId& task : cluster.wanted()) {
      if (task.job == "urgent" && cluster.node_of(task) == small) {
        cluster.lack_memory(task);
      } else {
        cluster.complete(task);
      }
    }
  }
  EXPECT_GT(cluster.tally("other", small).tasks, 150U) << "of 200";
  cluster.down(large);
  cluster.complete(cluster.only(small));
  EXPECT_EQ(cluster.only(small).job, "urgent") << "it may have the memory by now";
}

TEST(SmallNode, IsAskedAgainByAJobWithoutRoundsIfItOnlyLackedMemoryForAWhile) {
  Cluster cluster("load-balancing", side_by_side());
  const NodeId tight = cluster.add_node();
  cluster.add_node();
  cluster.submit("other", 1, 1);
  cluster.set_priority({.level = 1});
  cluster.submit_prediction("rows", 1'000'000, 10);
  for (int seconds = 0; seconds < 60; ++seconds) {
    cluster.pass(1s);
    for (const TaskId& task : cluster.wanted()) {
      if (task.job == "rows" && cluster.node_of(task) == tight && seconds < 20) {
        cluster.lack_memory(task);
      } else {
        cluster.complete(task);
      }
    }
  }
  EXPECT_GT(cluster.tally("rows", tight).tasks, 10U);
}

TEST(SmallNode, IsNotAskedAgainAndAgainWhileTheJobWaitsForABusyOne) {
  Cluster cluster("load-balancing", side_by_side());
  const NodeId tight = cluster.add_node();
  const NodeId large = cluster.add_node();
  cluster.submit("other", 1, 1);
  cluster.submit_prediction("rows", 1'000'000, 10);
  for (int seconds = 0; seconds < 1200; ++seconds) {
    cluster.pass(1s);
    for (const TaskId& task : cluster.wanted()) {
      cluster.accept(task);
      if (task.job == "rows" && cluster.node_of(task) == tight) {
        cluster.lack_memory(task);
      } else if (cluster.node_of(task) != large || seconds < 20) {
        cluster.complete(task);
      }
    }
  }
  EXPECT_EQ(cluster.state("rows"), JobState::kRunning) << cluster.job("rows").end.message;
}

TEST(SmallNode, WorksForOthersWhileAJobThatItHasNoMemoryForWaitsForItsFirstResult) {
  Cluster cluster("load-balancing", side_by_side());
  cluster.add_node();
  cluster.submit("long", 1, 1);
  cluster.accept(cluster.only());
  const NodeId tight = cluster.add_node();
  cluster.submit("short", 1000, 1);
  cluster.set_priority({.level = 1});
  cluster.submit_prediction("rows", 1'000'000, 10);
  for (int step = 0; step < 700; ++step) {
    cluster.pass(10ms);
    for (const TaskId& task : cluster.wanted(tight)) {
      if (task.job == "rows" && step < 300) {
        cluster.lack_memory(task);
      } else {
        cluster.complete(task);
      }
    }
    if (step == 300) {
      EXPECT_GT(cluster.tally("short", tight).tasks, 240U) << "of 300";
    }
  }
  EXPECT_GT(cluster.tally("rows", tight).tasks, 0U) << "soon after it has the memory";
}

TEST(SmallNode, FailsNoJobWhileAnotherNodeWorksForAnotherCoordinator) {
  Cluster cluster("load-balancing", side_by_side());
  const NodeId tight = cluster.add_node();
  const NodeId shared = cluster.add_node();
  cluster.submit("job", 1, 1);
  for (int step = 0; step < 3000; ++step) {
    for (const TaskId& task : cluster.wanted()) {
      if (cluster.node_of(task) == tight) {
        cluster.lack_memory(task);
      } else {
        cluster.turn_away(task);
      }
    }
    cluster.pass(100ms);
  }
  ASSERT_EQ(cluster.state("job"), JobState::kRunning) << cluster.job("job").end.message;
  cluster.down(shared);
  time_until_end(cluster, "job", [&](const TaskId& task) { cluster.lack_memory(task); });
}

TEST(SmallNode, FailsNoJobAndStopsNoOtherWhileTheLargeOneIsAwayForLessThanTheCapacityTimeout) {
  for (const int seconds_away : {50, 200}) {
    Cluster cluster("load-balancing", side_by_side());
    const NodeId tight = cluster.add_node();
    const NodeId large = cluster.add_node();
    cluster.submit("other", 2100, 1);
    cluster.set_priority({.level = 1});
    cluster.submit("job", 20, 1);
    cluster.down(large);
    answer_cancelled(cluster);
    for (int step = 0; step < 10 * seconds_away; ++step) {
      cluster.pass(100ms);
      for (const TaskId& task : cluster.wanted(tight)) {
        if (task.job == "job") {
          cluster.lack_memory(task);
        } else {
          cluster.complete(task);
        }
      }
    }
    EXPECT_EQ(cluster.state("job"), seconds_away < 60 ? JobState::kRunning : JobState::kFailed);
    EXPECT_GT(cluster.tally("other", tight).tasks, 400U) << "of 500 in the first 50 s";
  }
}

/// For so many quarters of a second `tight` takes the job's tasks and lacks memory for them, and
/// does those of others, while `away` is found gone again and again.
void lack_memory_while_away(Cluster& cluster, NodeId tight, NodeId away, int quarters) {
  for (int step = 0; step < quarters; ++step) {
    cluster.down(away);
    answer_cancelled(cluster);
    cluster.pass(250ms);
    for (const TaskId& task : cluster.wanted(tight)) {
      cluster.accept(task);
      if (task.job == "job") {
        cluster.lack_memory(task);
      } else {
        cluster.finish(task);
      }
    }
  }
}

TEST(SmallNode, UsesUpNoTriesWhileTheNodeThatDidTheJobIsFoundGoneAgainAndAgain) {
  Cluster cluster("load-balancing", side_by_side());
  const NodeId large = cluster.add_node();
  cluster.submit("other", 300, 1);
  cluster.set_priority({.level = 1});
  cluster.submit("job", 40, 1);
  const NodeId tight = cluster.add_node();
  for (int step = 0; step < 10; ++step) {
    if (cluster.only(tight).job == "job") {
      cluster.lack_memory(cluster.only(tight));
    }
    cluster.complete(cluster.only(large));
    cluster.pass(500ms);
  }
  cluster.complete(cluster.only(tight));
  lack_memory_while_away(cluster, tight, large, 200);
  EXPECT_EQ(cluster.state("job"), JobState::kRunning) << cluster.job("job").end.message;
}

TEST(SmallNode, IsAskedAtGrowingPausesWhileANodeHasNotAnsweredSinceTheStart) {
  Cluster cluster("load-balancing", side_by_side());
  const NodeId tight = cluster.add_node();
  const NodeId late = cluster.add_dead_node();
  cluster.submit("job", 1, 1);
  lack_memory_while_away(cluster, tight, late, 200);
  EXPECT_EQ(cluster.state("job"), JobState::kRunning) << cluster.job("job").end.message;
  EXPECT_LT(cluster.tally("job", tight).failed, 16U) << "in 50 s";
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

TEST(SmallNode, IsTriedAgainInLocalModeIfItOnlyLackedMemoryForAWhile) {
  Cluster cluster("load-balancing", side_by_side(2));
  cluster.set_scheduling(SchedulingMode::kLocal);
  cluster.add_node();
  const NodeId tight = cluster.add_node();
  cluster.submit("large", 8, 1000);
  while (!cluster.job("large").unfit_nodes.contains(tight)) {
    ASSERT_LT(cluster.offers_made(), 100U);
    for (const TaskId& task : cluster.wanted(tight)) {
      cluster.lack_memory(task);
    }
    if (cluster.wanted(tight).empty()) {
      cluster.complete(cluster.only());
    }
    if (cluster.has_round_to_advance()) {
      cluster.close_round();
    }
    cluster.pass(1s);
  }
  for (int step = 0; step < 70; ++step) {
    share_step(cluster, 1s);
  }
  EXPECT_GT(cluster.tally("large", tight).tasks, 0U);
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
      share_step(cluster, 1s);
      answer_cancelled(cluster);
    }
    EXPECT_EQ(cluster.state("large"), JobState::kSucceeded) << policy;
    EXPECT_EQ(cluster.tally("large", small).tasks, 0U) << policy;
  }
}

}  // namespace
}  // namespace gradmill::coordinator
