// Which nodes have probably cached the inputs of a job's tasks (rule 6).
#pragma once

#include <map>
#include <set>

#include "coordinator/scheduler/policy/policy.h"
#include "coordinator/scheduler/task_set.h"

namespace gradmill::coordinator::sched {

/// Only a hint: a node that has evicted a blob receives it again.
class DataLocality {
 public:
  /// Notes that `node` has been sent a task with this input.
  void record(const TaskInput& input, NodeId node);

  /// Returns the task that `node` should run in place of the waiting task `first`. Among the next
  /// tasks of the same round, it prefers one whose data the node has, then one whose data no node
  /// has. Small tasks and retries keep their order.
  [[nodiscard]] ScheduledTask& best_task(const TaskSet::Index& waiting,
                                         ScheduledTask& first,
                                         NodeId node) const;

 private:
  std::map<Digest, std::set<NodeId>> holders_;
};

}  // namespace gradmill::coordinator::sched
