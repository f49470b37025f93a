// Local mode: the nodes of a job are too small, fail or refuse.
#include <algorithm>
#include <chrono>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "coordinator/core/cluster.h"
#include "coordinator/core/drive.h"

namespace gradmill::coordinator {
namespace {

using namespace std::chrono_literals;

TEST(SchedulerLocal, AJobTradesANodeThatIsTooSmallForIt) {
  for (const std::size_t others : {1U, 3U}) {
    Cluster cluster("load-balancing", in_mode());
    cluster.add_node();
    cluster.add_node();
    cluster.submit("large", 40, 20);
    for (std::size_t other = 0; other < others; ++other) {
      cluster.submit("small " + std::to_string(other), 40, 20);
    }
    while (nodes_of(cluster, "large").size() != 1) {
      complete_all(cluster);
    }
    const NodeId small = *nodes_of(cluster, "large").begin();
    cluster.find_too_large(cluster.only(small));
    EXPECT_FALSE(cluster.scheduler().job_nodes().serves(small, cluster.job("large")));
    EXPECT_EQ(cluster.wanted().size(), 2U) << "both nodes work";
  }
}

TEST(SchedulerLocal, JobsThatFitOnlyOneNodeShareItFromTheStart) {
  Cluster cluster("load-balancing", in_mode());
  const NodeId large = cluster.add_node();
  const NodeId small = cluster.add_node();
  const auto run = [&](int steps) {
    for (; steps > 0; --steps) {
      while (!cluster.wanted(small).empty()) {
        cluster.find_too_large(cluster.only(small));
      }
      complete_all(cluster);
    }
  };
  cluster.submit("old", 400, 1);
  run(100);
  cluster.submit("new", 400, 1);
  run(100);
  EXPECT_NEAR(static_cast<double>(cluster.tally("new", large).tasks), 50, 10);
}

TEST(SchedulerLocal, ANodeThatIsBackGoesToTheJobThatWaitsBehindALongTask) {
  for (const bool is_short_first : {true, false}) {
    Cluster cluster("load-balancing", in_mode());
    cluster.add_node();
    cluster.add_node();
    cluster.submit(is_short_first ? "short" : "long", 1, 100);
    cluster.submit(is_short_first ? "long" : "short", 1, 100);
    const NodeId own = *nodes_of(cluster, "short").begin();
    cluster.pass(10ms);
    cluster.complete(cluster.only(own));
    cluster.down(own);
    cluster.close_round();
    cluster.pass(1s);
    cluster.restart(own);
    EXPECT_EQ(nodes_of(cluster, "short"), std::set<NodeId>{own}) << is_short_first;
  }
}

TEST(SchedulerLocal, AJobWhoseNodeWorksForAnotherCoordinatorSharesAnother) {
  Cluster cluster("load-balancing", in_mode());
  cluster.add_node();
  cluster.add_node();
  cluster.submit("a", 1, 1000);
  cluster.submit("b", 1, 1000);
  const NodeId taken = *nodes_of(cluster, "b").begin();
  for (int steps = 0; steps < 100; ++steps) {
    while (!cluster.wanted(taken).empty()) {
      cluster.turn_away(cluster.only(taken));
    }
    cluster.pass(50ms);
    for (const TaskId& task : cluster.wanted(1 - taken)) {
      cluster.complete(task);
    }
    if (cluster.has_round_to_advance()) {
      cluster.close_round();
    }
  }
  EXPECT_GT(cluster.tally("b", 1 - taken).tasks, 30U);
}

TEST(SchedulerLocal, AJobKeepsTheOnlyNodeThatFitsItThoughThatIsInDoubt) {
  Cluster cluster("load-balancing", in_mode());
  const NodeId large = cluster.add_node();
  const NodeId small = cluster.add_node();
  cluster.submit("large", 8);
  cluster.find_too_large(cluster.only(small));
  cluster.submit("other", 8);
  cluster.fail(cluster.only(large));
  cluster.pass(200ms);
  EXPECT_EQ(cluster.scheduler().job_nodes().shares(), (NodeShares{{1, {large}}, {2, {small}}}));
}

TEST(SchedulerLocal, JobsKeepTheirTurnsWhileTheirOnlyNodeIsSetAside) {
  Cluster cluster("load-balancing", in_mode());
  cluster.add_node();
  cluster.submit("long", 40);
  cluster.submit("short", 400);
  complete_all(cluster, 10s);
  for (int steps = 1; steps <= 100; ++steps) {
    ASSERT_EQ(cluster.only().job, "short") << steps;
    if (steps % 10 == 0) {
      cluster.fail(cluster.only());
      cluster.pass(100ms);
    } else {
      complete_all(cluster, 10ms);
    }
  }
}

TEST(SchedulerLocal, ABatchSizeMayChangeWhileNodesDieAndNoRowIsLostOrTwice) {
  for (const char* policy : kPolicies) {
    SCOPED_TRACE(policy);
    Cluster cluster(policy, in_mode());
    for (int node = 0; node < 3; ++node) {
      cluster.add_node(2);
    }
    cluster.submit("train", 6, 40);
    cluster.submit_prediction("predict", 3000, 10);
    for (int steps = 0; steps < 400 && !has_ended(cluster.state("predict")); ++steps) {
      complete_all(cluster);
      if (steps % 10 == 3) {
        cluster.set_batch_rows("predict", 5 + static_cast<std::uint32_t>(steps));
      }
      if (steps % 10 == 6) {
        cluster.set_scheduling(steps % 20 == 6 ? SchedulingMode::kGlobal : SchedulingMode::kLocal);
      }
      if (steps == 12) {
        cluster.restart(1);
      }
      answer_cancelled(cluster);
    }
    EXPECT_EQ(cluster.state("predict"), JobState::kSucceeded);
    EXPECT_EQ(cluster.rows_saved("predict"), 3000U);
    EXPECT_NE(cluster.state("train"), JobState::kFailed);
  }
}

TEST(SchedulerLocal, AJobWhoseNodesDieGetsOthersAtOnce) {
  for (const char* policy : kPolicies) {
    SCOPED_TRACE(policy);
    Cluster cluster(policy, in_mode());
    for (int node = 0; node < 3; ++node) {
      cluster.add_node();
    }
    cluster.submit("a", 30, 3);
    cluster.submit("b", 30, 3);
    complete_all(cluster);
    const NodeShares before = cluster.scheduler().job_nodes().shares();
    const JobNumber poor = before.at(1).size() == 1 ? 1 : 2;
    cluster.down(*before.at(poor).begin());
    EXPECT_EQ(cluster.scheduler().job_nodes().shares().at(1).size(), 1U);
    EXPECT_EQ(cluster.scheduler().job_nodes().shares().at(2).size(), 1U);
    complete_all(cluster);
    EXPECT_FALSE(nodes_of(cluster, "a").empty());
    EXPECT_FALSE(nodes_of(cluster, "b").empty());
    cluster.up(*before.at(poor).begin());
    EXPECT_EQ(cluster.scheduler().job_nodes().shares().at(1).size() +
                  cluster.scheduler().job_nodes().shares().at(2).size(),
              3U);
  }
}

TEST(SchedulerLocal, ANodeThatIsSetAsideLeavesItsJobAnother) {
  Cluster cluster("round-robin", in_mode());
  cluster.add_node();
  cluster.add_node();
  cluster.submit("a", 3);
  cluster.submit("b", 3);
  complete_all(cluster);
  const NodeId of_b = *cluster.scheduler().job_nodes().shares().at(2).begin();
  cluster.fail(cluster.only(of_b));
  EXPECT_EQ(cluster.scheduler().job_nodes().shares().at(1),
            cluster.scheduler().job_nodes().shares().at(2));
  cluster.pass(200ms);
  cluster.complete(cluster.only(of_b));  // Until then it is in doubt, and works for both.
  EXPECT_NE(cluster.scheduler().job_nodes().shares().at(1),
            cluster.scheduler().job_nodes().shares().at(2));
  for (int steps = 0; steps < 20; ++steps) {
    complete_all(cluster);
  }
  EXPECT_EQ(cluster.state("b"), JobState::kSucceeded);
}

TEST(SchedulerLocal, WhatDivergedAtAllNodesOfAJobIsTriedElsewhere) {
  Cluster cluster("load-balancing", in_mode());
  cluster.add_node();
  cluster.add_node();
  cluster.submit("good", 50, 5);
  cluster.submit("bad", 1);
  for (int steps = 0; steps < 20 && !has_ended(cluster.state("bad")); ++steps) {
    complete_but(cluster, "bad");
  }
  EXPECT_EQ(cluster.job("bad").end.reason, "diverged");
  EXPECT_EQ(cluster.state("good"), JobState::kRunning);
}

TEST(SchedulerLocal, RefusalsByAllNodesOfAJobLetItAskTheOthers) {
  Cluster cluster("load-balancing", in_mode());
  cluster.add_node();
  cluster.add_node();
  cluster.submit("a", 200, 5);
  cluster.submit("refused", 1);
  const NodeId own = *cluster.scheduler().job_nodes().shares().at(2).begin();
  for (int steps = 0; steps < 200 && !has_ended(cluster.state("refused")); ++steps) {
    cluster.pass(20ms);
    for (const TaskId& task : cluster.wanted()) {
      if (task.job == "refused" && cluster.node_of(task) == own) {
        cluster.refuse(task);
      } else {
        cluster.complete(task);
      }
    }
    while (cluster.has_round_to_advance()) {
      cluster.close_round();
    }
  }
  EXPECT_EQ(cluster.state("refused"), JobState::kSucceeded);
}

/// For ten seconds the node `good` does its tasks, and all others refuse theirs.
void refuse_elsewhere(Cluster& cluster, NodeId good) {
  for (int steps = 0; steps < 200; ++steps) {
    cluster.pass(50ms);
    for (const TaskId& task : cluster.wanted()) {
      if (cluster.node_of(task) == good) {
        cluster.complete(task);
      }
    }
    const auto is_elsewhere = [&](const Cluster::Offer& offer) { return offer.node != good; };
    for (auto offer = std::ranges::find_if(cluster.offers(), is_elsewhere);
         offer != cluster.offers().end();
         offer = std::ranges::find_if(cluster.offers(), is_elsewhere)) {
      cluster.refuse(TaskId(offer->task.id));
    }
  }
}

TEST(SchedulerLocal, AJobWhoseNodeRefusesAllGetsHalfOfAnothersSlot) {
  Cluster cluster("load-balancing", in_mode());
  cluster.add_node();
  cluster.add_node();
  cluster.submit("host", 1000, 1);
  cluster.submit("guest", 200, 1);
  const NodeId own = *cluster.scheduler().job_nodes().shares().at(2).begin();
  refuse_elsewhere(cluster, 1 - own);
  EXPECT_GT(cluster.tally("host", 1 - own).tasks, 90U);
  EXPECT_GT(cluster.tally("guest", 1 - own).tasks, 80U);
  EXPECT_FALSE(cluster.scheduler().job_nodes().has_displaced(cluster.job("guest")))
      << "it shares the good node, and refusals by the other one do not make it a guest there";
}

TEST(SchedulerLocal, JobsWhoseNodesRefuseAllShareTheOneThatIsLeft) {
  Cluster cluster("load-balancing", in_mode());
  JobSpecification like;
  like.training().rounds = 1;
  for (const auto& [job, shards] : {std::pair{"host", 320U}, {"a", 60U}, {"b", 60U}}) {
    cluster.add_node(2);
    cluster.submit(job, std::vector<std::uint64_t>(shards, 10), like);
  }
  const NodeId hosts = *cluster.scheduler().job_nodes().shares().at(1).begin();
  refuse_elsewhere(cluster, hosts);
  EXPECT_GT(cluster.tally("host", hosts).tasks, 250U) << "of 400";
  EXPECT_EQ(cluster.tally("a", hosts).tasks, 60U);
  EXPECT_EQ(cluster.tally("b", hosts).tasks, 60U);
}

TEST(SchedulerLocal, ATaskThatEndsProcessesEndsNoJobButItsOwn) {
  Cluster cluster("load-balancing", in_mode());
  cluster.add_node();
  cluster.add_node();
  cluster.submit("busy", 500, 20);
  cluster.submit("poison", 1);
  for (int steps = 0; steps < 400 && !has_ended(cluster.state("poison")); ++steps) {
    cluster.pass(50ms);
    for (const TaskId& task : cluster.wanted()) {
      if (task.job != "poison") {
        if (!cluster.is_cancelled(task)) {
          cluster.complete(task);
        }
        continue;
      }
      cluster.accept(task);
      cluster.pass(1ms);
      cluster.restart(cluster.node_of(task));
      answer_cancelled(cluster);
      break;
    }
  }
  EXPECT_EQ(cluster.state("poison"), JobState::kFailed);
  EXPECT_EQ(cluster.state("busy"), JobState::kRunning);
}

}  // namespace
}  // namespace gradmill::coordinator
