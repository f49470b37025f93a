// The unfinished tasks of a job.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "coordinator/scheduler/retry_budget.h"
#include "job/task.h"

namespace gradmill::coordinator::sched {

/// An attempt whose result is still wanted.
struct LiveAttempt {
  NodeId node = 0;
  std::uint64_t id = 0;  ///< TaskId::attempt.
  TimePoint started_at{};
  bool confirmed = false;         ///< The node has reported it as running.
  bool yielding = false;          ///< It has been asked to yield.
  std::uint64_t moved_bytes = 0;  ///< See DataLocality::record().
};

struct ScheduledTask {
  job::TaskPtr definition;
  std::optional<Blob> checkpoint;
  TimePoint created_at{};
  TimePoint ready_at{};  ///< When it was created or last yielded.
  Duration slot_time{};  ///< Of the attempts that ended with a checkpoint or the result.
  TaskReport report;     ///< Accumulates over the same attempts.
  std::uint64_t starts = 0;
  RetryBudget budget;
  bool confirm_start = false;  ///< See StartAttempt.

  // Hints for the next placement only.
  std::optional<NodeId> yielded_on;
  std::optional<NodeId> moved_from;  ///< The slow node whose queue it has left.

  // Only TaskSet adds and removes these.
  std::optional<NodeId> queued_for;
  std::vector<LiveAttempt> attempts;  ///< Two if there is a speculative copy.

  [[nodiscard]] TaskKey key() const { return definition->key; }
  [[nodiscard]] bool is_resumable() const { return definition->input.is_resumable(); }
};

/// Indexes tasks by state. Each is waiting for any node, queued for one node, or in flight. A
/// reference to a task stays valid until the task is erased.
class TaskSet {
 public:
  using Index = std::map<TaskKey, ScheduledTask*>;
  struct Queue {
    Index tasks;              ///< Never empty.
    TimePoint advanced_at{};  ///< When the queue formed, or one of its tasks last started.
  };

  /// Adds a waiting task with a new key.
  void add(job::Task definition, TimePoint now);
  /// Erases a task that has no attempts.
  void erase(ScheduledTask& task);
  /// Queues a waiting task for a node.
  void enqueue(ScheduledTask& task, NodeId node, TimePoint now);
  /// Makes the tasks in a node's queue wait for any node.
  void dissolve_queue(NodeId node);
  void add_attempt(ScheduledTask& task, const LiveAttempt& attempt);
  /// The task waits again if this was its only attempt.
  void remove_attempt(ScheduledTask& task, std::uint64_t id);

  /// Returns null if there is no such task.
  [[nodiscard]] ScheduledTask* find(TaskKey key);
  [[nodiscard]] const Index& waiting() const { return waiting_; }
  [[nodiscard]] const std::map<NodeId, Queue>& queues() const { return queues_; }
  [[nodiscard]] const Index& in_flight() const { return in_flight_; }
  [[nodiscard]] bool empty() const { return tasks_.empty(); }
  [[nodiscard]] std::size_t size() const { return tasks_.size(); }
  /// Returns whether any task is waiting or queued.
  [[nodiscard]] bool wants_slots() const { return in_flight_.size() < tasks_.size(); }
  [[nodiscard]] std::size_t attempts() const { return attempts_; }
  [[nodiscard]] std::size_t resumable_attempts() const { return resumable_attempts_; }
  [[nodiscard]] bool has_non_resumable_attempt(NodeId node) const {
    return node < non_resumable_attempts_.size() && non_resumable_attempts_[node] > 0;
  }

  void check_invariants() const;

 private:
  /// Removes a task from the waiting tasks or from its queue.
  void unlink(ScheduledTask& task);
  [[nodiscard]] std::size_t& attempt_counter(const ScheduledTask& task, NodeId node);

  std::map<TaskKey, ScheduledTask> tasks_;
  Index waiting_;
  std::map<NodeId, Queue> queues_;
  Index in_flight_;
  std::size_t attempts_ = 0;
  std::size_t resumable_attempts_ = 0;
  std::vector<std::size_t> non_resumable_attempts_;  // By node.
};

}  // namespace gradmill::coordinator::sched
