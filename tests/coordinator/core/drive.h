// Ways to drive a cluster.
#pragma once

#include <array>
#include <chrono>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "coordinator/core/cluster.h"

namespace gradmill::coordinator {

inline constexpr std::array<const char*, 3> kPolicies = {"random", "load-balancing", "round-robin"};

/// Until when the job has failed, with every offer answered by `answer` at once; the time it took.
template <class Answer>
Duration time_until_end(Cluster& cluster, const std::string& job, const Answer& answer) {
  const TimePoint start = cluster.now();
  for (int steps = 0; !has_ended(cluster.state(job)) && steps < 10'000; ++steps) {
    if (cluster.offers().empty()) {
      if (!cluster.pass_to_wakeup()) {
        ADD_FAILURE() << "nothing to wait for, and the job has not ended";
        break;
      }
    } else {
      const TaskId task = cluster.offers().front().task.id;
      answer(task);
    }
  }
  EXPECT_TRUE(has_ended(cluster.state(job)));
  return cluster.now() - start;
}

/// Completes what is offered until nothing is.
inline void work_off(Cluster& cluster) {
  while (!cluster.wanted().empty()) {
    cluster.complete(cluster.wanted().front());
  }
}

/// Completes what is offered, but for tasks of this job, which diverge.
inline void complete_but(Cluster& cluster, const std::string& diverging) {
  for (const TaskId& task : cluster.wanted()) {
    if (task.job == diverging) {
      cluster.diverge(task);
    } else {
      cluster.complete(task);
    }
  }
}

/// The nodes acknowledge what was cancelled.
inline void answer_cancelled(Cluster& cluster) {
  const std::vector<Cluster::Offer> offers = cluster.offers();
  for (const Cluster::Offer& offer : offers) {
    if (offer.cancelled) {
      cluster.lose(offer.task.id, std::nullopt);
    }
  }
}

inline SchedulerOptions side_by_side(std::size_t jobs = 16) {
  return {.capacity_timeout = std::chrono::seconds(60),
          .detection = Cluster::no_detection(),
          .running_jobs_max = jobs};
}

inline SchedulerOptions in_mode(SchedulingMode mode = SchedulingMode::kLocal) {
  SchedulerOptions options = side_by_side();
  options.scheduling = mode;
  return options;
}

/// Nodes with an offer of the job.
inline std::set<NodeId> nodes_of(const Cluster& cluster, const std::string& job) {
  std::set<NodeId> nodes;
  for (const TaskId& task : cluster.wanted()) {
    if (task.job == job) {
      nodes.insert(cluster.node_of(task));
    }
  }
  return nodes;
}

/// Completes what is out, as if all tasks took `each`, and closes rounds.
inline void complete_all(Cluster& cluster, Duration each = std::chrono::milliseconds(50)) {
  cluster.pass(each);
  for (const TaskId& task : cluster.wanted()) {
    cluster.complete(task);
  }
  while (cluster.has_round_to_advance()) {
    cluster.close_round();
  }
}

/// Completes the offer that is out for longest, as if every task took `each`; closes rounds.
inline void share_step(Cluster& cluster, Duration each) {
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

/// A training of one round on so many shards of a byte, the same for each job: for a scheduler
/// without a Cluster, whose checks take longer than what they check.
inline JobSubmission submission_of_shards(const std::string& job, std::uint32_t shards) {
  auto specification = std::make_shared<JobSpecification>();
  specification->training().rule.topology.units = {2, 2};
  specification->training().rounds = 1;
  for (std::uint32_t shard = 0; shard < shards; ++shard) {
    specification->shards.push_back({sha256(std::to_string(shard)), 1});
  }
  JobSubmission submission;
  submission.id = job;
  submission.specification = std::move(specification);
  submission.shard_rows.assign(shards, 10);
  submission.weights = make_blob("weights");
  return submission;
}

}  // namespace gradmill::coordinator
