#include "coordinator/scheduler/task_set.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/check.h"

namespace gradmill::coordinator::sched {

void TaskSet::add(job::Task definition, TimePoint now) {
  ScheduledTask& task = tasks_[definition.key];
  GRADMILL_CHECK(task.definition == nullptr);
  task.checkpoint = std::exchange(definition.input.checkpoint, std::nullopt);
  task.report.shard = definition.key.index;
  task.definition = std::make_shared<const job::Task>(std::move(definition));
  task.created_at = task.ready_at = now;
  waiting_.emplace(task.key(), &task);
}

void TaskSet::erase(ScheduledTask& task) {
  GRADMILL_CHECK(task.attempts.empty());
  unlink(task);
  tasks_.erase(task.key());
}

void TaskSet::enqueue(ScheduledTask& task, NodeId node, TimePoint now) {
  unlink(task);
  task.queued_for = node;
  queues_.try_emplace(node, Queue{{}, now}).first->second.tasks.emplace(task.key(), &task);
}

void TaskSet::dissolve_queue(NodeId node) {
  for (const auto& [key, task] : queues_.at(node).tasks) {
    task->queued_for.reset();
    waiting_.emplace(key, task);
  }
  queues_.erase(node);
}

void TaskSet::add_attempt(ScheduledTask& task, const LiveAttempt& attempt) {
  if (task.queued_for) {
    queues_.at(*task.queued_for).advanced_at = attempt.started_at;
  }
  unlink(task);
  task.attempts.push_back(attempt);
  in_flight_.emplace(task.key(), &task);
  ++attempts_;
  ++attempt_counter(task, attempt.node);
}

void TaskSet::remove_attempt(ScheduledTask& task, std::uint64_t id) {
  const auto attempt = std::ranges::find(task.attempts, id, &LiveAttempt::id);
  GRADMILL_CHECK(attempt != task.attempts.end());
  --attempts_;
  --attempt_counter(task, attempt->node);
  task.attempts.erase(attempt);
  if (task.attempts.empty()) {
    waiting_.insert(in_flight_.extract(task.key()));
  }
}

ScheduledTask* TaskSet::find(TaskKey key) {
  const auto found = tasks_.find(key);
  return found == tasks_.end() ? nullptr : &found->second;
}

void TaskSet::check_invariants() const {
  std::size_t indexed = waiting_.size() + in_flight_.size();
  for (const auto& [node, queue] : queues_) {
    GRADMILL_CHECK(!queue.tasks.empty());
    indexed += queue.tasks.size();
  }
  GRADMILL_CHECK(indexed == tasks_.size());
  std::size_t counted = 0;
  for (const auto& [key, task] : in_flight_) {
    const std::vector<LiveAttempt>& live = task->attempts;
    GRADMILL_CHECK(live.size() == 1 || (live.size() == 2 && live[0].node != live[1].node));
    GRADMILL_CHECK(!task->queued_for && !waiting_.contains(key));
    counted += live.size();
  }
  GRADMILL_CHECK(counted == attempts_);
}

void TaskSet::unlink(ScheduledTask& task) {
  waiting_.erase(task.key());
  if (const std::optional<NodeId> node = std::exchange(task.queued_for, std::nullopt)) {
    Index& queued = queues_.at(*node).tasks;
    queued.erase(task.key());
    if (queued.empty()) {
      queues_.erase(*node);
    }
  }
}

std::size_t& TaskSet::attempt_counter(const ScheduledTask& task, NodeId node) {
  if (task.is_resumable()) {
    return resumable_attempts_;
  }
  if (node >= non_resumable_attempts_.size()) {
    non_resumable_attempts_.resize(std::size_t{node} + 1);
  }
  return non_resumable_attempts_[node];
}

}  // namespace gradmill::coordinator::sched
