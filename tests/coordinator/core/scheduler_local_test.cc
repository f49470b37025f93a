// Local mode: each job has nodes of its own.
#include <algorithm>
#include <array>
#include <chrono>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include <gtest/gtest.h>

#include "coordinator/core/cluster.h"
#include "coordinator/core/drive.h"

namespace gradmill::coordinator {
namespace {

using namespace std::chrono_literals;

TEST(SchedulerLocal, ANewJobGetsTheIdleNodeAndNotTheOneWithALongTask) {
  std::set<NodeId> busy;
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    SchedulerOptions seeded = in_mode();
    seeded.seed = seed;
    Cluster cluster("load-balancing", seeded);
    cluster.add_node();
    cluster.add_node();
    cluster.submit("long", 1);
    busy.insert(cluster.node_of(cluster.only()));
    cluster.accept(cluster.only());
    cluster.pass(1s);
    cluster.submit("new", 1);
    EXPECT_EQ(nodes_of(cluster, "new").size(), 1U) << seed;
  }
  EXPECT_EQ(busy.size(), 2U) << "whichever of the two has it";
}

TEST(SchedulerLocal, AJobIsNotMovedToANodeThatALongTaskHolds) {
  Cluster cluster("load-balancing", in_mode());
  const NodeId small = cluster.add_node(1);
  JobSpecification costly;
  costly.training().rounds = 1;
  costly.training().rule.epochs = 10'000;
  cluster.submit("long", 3, costly);
  cluster.add_node(4);
  ASSERT_EQ(cluster.only(small).job, "long");
  for (const TaskId& task : cluster.wanted()) {
    cluster.accept(task);
  }
  cluster.pass(1s);
  cluster.submit("short", 1, 200);
  for (int steps = 0; steps < 200; ++steps) {
    cluster.pass(50ms);
    ASSERT_EQ(cluster.wanted().back().job, "short") << steps;
    cluster.complete(cluster.wanted().back());
    cluster.close_round();
  }
}

TEST(SchedulerLocal, AJobGetsTheLargerNodeThatItIsDueThoughLongTasksNeverLeaveIt) {
  Cluster cluster("load-balancing", in_mode());
  const NodeId large = cluster.add_node(4);
  cluster.submit_prediction("long", 1'000'000, 1000);
  cluster.pass(1s);
  cluster.set_priority({.weight = 10});
  cluster.submit("heavy", 8, 1000);
  ASSERT_EQ(cluster.only(cluster.add_node(1)).job, "heavy");
  for (int steps = 1; steps <= 200; ++steps) {
    cluster.pass(50ms);
    for (const TaskId& task : cluster.wanted()) {
      if (task.job == "heavy" || steps % 40 == 0) {
        cluster.complete(task);
      }
    }
    if (cluster.has_round_to_advance()) {
      cluster.close_round();
    }
  }
  EXPECT_TRUE(cluster.scheduler().job_nodes().serves(large, cluster.job("heavy")));
}

TEST(SchedulerLocal, AJobGetsTheIdleNodeWhenTheModeBegins) {
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    SchedulerOptions seeded = in_mode(SchedulingMode::kGlobal);
    seeded.seed = seed;
    Cluster cluster("load-balancing", seeded);
    cluster.add_node();
    cluster.add_node();
    cluster.submit("long", 1);
    const NodeId idle = 1 - cluster.node_of(cluster.only());
    cluster.accept(cluster.only());
    cluster.pass(1s);
    cluster.submit("short", 1, 2);
    cluster.pass(10ms);
    cluster.complete(cluster.only(idle));
    cluster.set_scheduling(SchedulingMode::kLocal);
    cluster.close_round();
    EXPECT_EQ(nodes_of(cluster, "short"), std::set<NodeId>{idle}) << seed;
  }
}

TEST(SchedulerLocal, AJobKeepsTheNodeAtWhichItIsAtWorkWhenTheModeBegins) {
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    SchedulerOptions seeded = in_mode(SchedulingMode::kGlobal);
    seeded.seed = seed;
    Cluster cluster("load-balancing", seeded);
    for (int nodes = 0; nodes < 4; ++nodes) {
      cluster.add_node();
    }
    cluster.submit("long", 3);
    cluster.pass(1s);
    cluster.submit("short", 400);
    const NodeId own = *nodes_of(cluster, "short").begin();
    cluster.pass(10ms);
    cluster.complete(cluster.only(own));
    cluster.set_scheduling(SchedulingMode::kLocal);
    cluster.complete(cluster.only(own));
    cluster.submit("third", 400);  // It takes a node from the short one, which is due several.
    for (int steps = 0; steps < 300; ++steps) {
      ASSERT_EQ(nodes_of(cluster, "short"), std::set<NodeId>{own}) << seed << ", " << steps;
      cluster.pass(10ms);
      cluster.complete(cluster.only(own));
    }
  }
}

TEST(SchedulerLocal, EachNodeWorksForOneJob) {
  for (const char* policy : kPolicies) {
    SCOPED_TRACE(policy);
    Cluster cluster(policy, in_mode());
    for (int node = 0; node < 4; ++node) {
      cluster.add_node(2);
    }
    cluster.submit("a", 40, 20);
    cluster.submit("b", 40, 20);
    std::set<NodeId> seen_a;
    std::set<NodeId> seen_b;
    for (int steps = 0; steps < 40; ++steps) {
      complete_all(cluster);
      seen_a.merge(nodes_of(cluster, "a"));
      seen_b.merge(nodes_of(cluster, "b"));
    }
    EXPECT_EQ(seen_a, cluster.scheduler().job_nodes().shares().at(1));
    EXPECT_EQ(seen_b, cluster.scheduler().job_nodes().shares().at(2));
    EXPECT_EQ(seen_a.size(), 2U);
    EXPECT_EQ(seen_b.size(), 2U);
  }
}

TEST(SchedulerLocal, NodesGoByWeightAndByMeasuredCost) {
  Cluster cluster("load-balancing", in_mode());
  for (int node = 0; node < 8; ++node) {
    cluster.add_node();
  }
  cluster.submit("a", 20, 100);
  cluster.set_priority({.weight = 3});
  cluster.submit("b", 20, 100);
  EXPECT_EQ(cluster.scheduler().job_nodes().shares().at(1).size(), 2U);
  EXPECT_EQ(cluster.scheduler().job_nodes().shares().at(2).size(), 6U);
  std::size_t most = 0;
  for (int steps = 0; steps < 200; ++steps) {
    cluster.pass(50ms);
    for (const TaskId& task : cluster.wanted()) {
      if (task.job == "b" || steps % 9 == 8) {  // A task of `a` takes nine times as long.
        cluster.complete(task);
      }
    }
    while (cluster.has_round_to_advance()) {
      cluster.close_round();
    }
    most = std::max(most, cluster.scheduler().job_nodes().shares().at(1).size());
  }
  EXPECT_GE(most, 5U) << "nine to three";
}

TEST(SchedulerLocal, PredictionJobsAnswerRowsAtEqualRatesWhateverTheirRowsCost) {
  Cluster cluster("load-balancing", in_mode());
  for (int node = 0; node < 8; ++node) {
    cluster.add_node();
  }
  cluster.submit_prediction("cheap", 1'000'000, 10);
  cluster.submit_prediction("costly", 1'000'000, 10);
  EXPECT_EQ(cluster.scheduler().job_nodes().shares().at(1).size(), 4U);
  std::uint64_t cheap = 0;
  std::uint64_t costly = 0;
  for (int steps = 0; steps < 400; ++steps) {
    cluster.pass(50ms);
    for (const TaskId& task : cluster.wanted()) {
      if (task.job == "cheap" || steps % 3 == 2) {  // A row of `costly` takes three times as long.
        (task.job == "cheap" ? cheap : costly) += steps >= 100 ? 1 : 0;
        cluster.complete(task);
      }
    }
  }
  EXPECT_EQ(cluster.scheduler().job_nodes().shares().at(1).size(), 2U);
  EXPECT_EQ(cluster.scheduler().job_nodes().shares().at(2).size(), 6U);
  EXPECT_NEAR(static_cast<double>(cheap) / static_cast<double>(costly), 1, 0.05);
}

TEST(SchedulerLocal, TrainingAndPredictionGoByWeightAlone) {
  Cluster cluster("load-balancing", in_mode());
  for (int node = 0; node < 6; ++node) {
    cluster.add_node();
  }
  cluster.submit("train", 40, 100);
  cluster.set_priority({.weight = 2});
  cluster.submit_prediction("predict", 1'000'000, 10);
  for (int steps = 0; steps < 100; ++steps) {
    complete_all(cluster);
  }
  EXPECT_EQ(cluster.scheduler().job_nodes().shares().at(1).size(), 2U);
  EXPECT_EQ(cluster.scheduler().job_nodes().shares().at(2).size(), 4U);
}

TEST(SchedulerLocal, ASwitchTakesBackWhatIsQueuedAndLeavesWhatIsOffered) {
  for (const char* policy : kPolicies) {
    SCOPED_TRACE(policy);
    Cluster cluster(policy, in_mode(SchedulingMode::kGlobal));
    for (int node = 0; node < 4; ++node) {
      cluster.add_node();
    }
    cluster.submit("a", 20, 3);
    cluster.submit("b", 20, 3);
    const std::vector<TaskId> out = cluster.wanted();
    cluster.set_scheduling(SchedulingMode::kLocal);
    for (const TaskId& task : out) {
      EXPECT_FALSE(cluster.is_cancelled(task));
    }
    const NodeShares shares = cluster.scheduler().job_nodes().shares();
    ASSERT_EQ(shares.size(), 2U);
    for (const TaskId& task : out) {
      cluster.complete(task);
    }
    for (int steps = 0; steps < 3; ++steps) {
      for (const NodeId node : nodes_of(cluster, "a")) {
        EXPECT_TRUE(shares.at(1).contains(node));
      }
      for (const NodeId node : nodes_of(cluster, "b")) {
        EXPECT_TRUE(shares.at(2).contains(node));
      }
      complete_all(cluster);
    }
    cluster.set_scheduling(SchedulingMode::kGlobal);
    EXPECT_TRUE(cluster.scheduler().job_nodes().shares().empty());
    for (int steps = 0; steps < 200; ++steps) {
      complete_all(cluster);
    }
    EXPECT_EQ(cluster.state("a"), JobState::kSucceeded);
    EXPECT_EQ(cluster.state("b"), JobState::kSucceeded);
    std::vector<SchedulingMode> saved;
    for (const Record& record : cluster.records()) {
      if (const auto* const set = std::get_if<SchedulingSet>(&record)) {
        saved.push_back(set->mode);
      }
    }
    EXPECT_EQ(saved, std::vector({SchedulingMode::kLocal, SchedulingMode::kGlobal}));
  }
}

TEST(SchedulerLocal, NobodyIsOwedAnythingAfterASwitchBack) {
  Cluster cluster("load-balancing", in_mode());
  for (int node = 0; node < 4; ++node) {
    cluster.add_node();
  }
  cluster.submit("cheap", 100, 50);
  cluster.submit("costly", 174, 50);
  EXPECT_EQ(cluster.scheduler().job_nodes().shares().at(2).size(), 3U);
  for (int steps = 0; steps < 30; ++steps) {
    complete_all(cluster);
  }
  cluster.set_scheduling(SchedulingMode::kGlobal);
  int of_costly = 0;
  for (int steps = 0; steps < 8; ++steps) {
    complete_all(cluster);
    for (const TaskId& task : cluster.wanted()) {
      of_costly += task.job == "costly" ? 1 : 0;
    }
  }
  EXPECT_GE(of_costly, 10) << "half of the slots";
}

TEST(SchedulerLocal, NodesOfOthersAreNoLackOfCapacity) {
  Cluster cluster("load-balancing", in_mode());
  cluster.add_node();
  cluster.add_node();
  cluster.submit("long", 2, 1);
  for (const TaskId& task : cluster.wanted()) {
    cluster.accept(task);
  }
  cluster.submit("short", 1);
  cluster.pass(300s);
  EXPECT_EQ(cluster.state("short"), JobState::kRunning);
  for (const TaskId& task : cluster.wanted()) {
    cluster.finish(task);
  }
  EXPECT_EQ(cluster.only().job, "short");
}

TEST(SchedulerLocal, JobsThatShareANodeShareItFairlyWhateverOthersAreGiven) {
  Cluster cluster("load-balancing", in_mode());
  cluster.add_node();
  cluster.add_node();
  cluster.submit("wide", 400, 100);
  cluster.submit("one", 100, 20);
  cluster.submit("two", 4, 500);  // Its rounds are short, so that it often arrives anew.
  for (int steps = 0; steps < 400; ++steps) {
    complete_all(cluster);
  }
  const auto tasks = [&](const std::string& job) {
    return static_cast<double>(cluster.tally(job, 0).tasks + cluster.tally(job, 1).tasks);
  };
  EXPECT_NE(cluster.scheduler().job_nodes().shares().at(1),
            cluster.scheduler().job_nodes().shares().at(2));
  EXPECT_GT(tasks("one"), 100);
  EXPECT_GT(tasks("two"), 100);
}

}  // namespace
}  // namespace gradmill::coordinator
