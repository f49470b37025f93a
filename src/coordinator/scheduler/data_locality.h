// Which nodes have probably cached the inputs of a job's tasks (rule 6).
#pragma once

#include <map>
#include <set>
#include <utility>
#include <vector>

#include "coordinator/scheduler/policy/policy.h"
#include "coordinator/scheduler/task_set.h"

namespace gradmill::coordinator::sched {

/// Only a hint: a node that has evicted a blob receives it again.
class DataLocality {
 public:
  struct Copies {
    std::set<NodeId> nodes;
    std::uint64_t bytes = 0;
  };

  /// Notes that `node` has been sent a task with this input. Returns the size of its data if the
  /// node did not have it and it is large, and otherwise 0.
  std::uint64_t record(const TaskInput& input, NodeId node);
  /// Undoes record().
  void forget(const TaskInput& input, NodeId node);
  /// Notes that a node keeps the payloads of a stage.
  void record_result(const TaskInput& input, const TaskResult& result, NodeId node);
  /// Notes how long an attempt took besides computing, for a result of record().
  void record_transfer(std::uint64_t bytes, double seconds);

  /// Returns who has the data of a task that may wait for such a node, or null. The tasks of
  /// explicit rounds never wait, so that the policy alone decides where they run.
  [[nodiscard]] const Copies* copies_to_wait_for(const TaskInput& input) const;
  [[nodiscard]] Duration transfer_time(std::uint64_t bytes) const;

  /// Returns the task that `node` should run in place of the waiting task `first`. Among the next
  /// tasks of the same round, it prefers one whose data the node has, then one whose data no node
  /// has. Small tasks and retries keep their order.
  [[nodiscard]] ScheduledTask& best_task(const TaskSet::Index& waiting,
                                         ScheduledTask& first,
                                         NodeId node) const;

 private:
  std::map<Digest, Copies> copies_;
  double seconds_per_byte_ = 8e-9;  // A moving average, which starts at 1 Gbit/s.
};

/// How long each node has had a free slot while a job's tasks waited for other nodes.
///
/// In delay scheduling (Zaharia et al., 2010), a task waits for a node that has its data. A timeout
/// per task would leave a node idle for good if tasks are short and data is large. Instead, a node
/// takes a task once it has been idle for as long in total as the transfer takes, like the buyer in
/// the ski rental problem.
class IdleTime {
 public:
  /// Counts the time since start(), and stops counting.
  void stop(TimePoint now) {
    for (const NodeId node : std::exchange(idle_, {})) {
      total_[node] += now - since_;
    }
  }
  void start(std::vector<NodeId> idle, TimePoint now) {
    idle_ = std::move(idle);
    since_ = now;
  }
  [[nodiscard]] Duration of(NodeId node) const {
    return total_.contains(node) ? total_.at(node) : Duration();
  }
  void reset(NodeId node) { total_.erase(node); }

 private:
  std::map<NodeId, Duration> total_;
  std::vector<NodeId> idle_;
  TimePoint since_{};
};

}  // namespace gradmill::coordinator::sched
