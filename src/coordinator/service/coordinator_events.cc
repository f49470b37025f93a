// What the sessions hear of nodes, as events of the scheduler.
#include <chrono>
#include <utility>

#include "base/overload.h"
#include "coordinator/core/kinds/prediction.h"
#include "coordinator/service/coordinator.h"

namespace gradmill::coordinator {
namespace {

/// The result of a task that is out, as if it counted at `now`; nothing if it cannot.
std::optional<QueryTiming> timing_of(const Job& job,
                                     const TaskId& task,
                                     double compute_seconds,
                                     TimePoint now) {
  using Seconds = std::chrono::duration<double>;
  const bool is_current = job.round && job.round->number() == task.round;
  const Round::Lease* const lease = is_current ? job.round->lease(task.shard, task.offer) : nullptr;
  if (lease == nullptr) {
    return std::nullopt;
  }
  const TimePoint added_at = job.round->task(task.shard).added_at;
  const Duration taken = now - lease->offered_at;
  const double most = Seconds(taken).count();
  // No node computes for longer than it had the task, whatever it says.
  const bool is_likely = compute_seconds >= 0 && compute_seconds < most;
  return QueryTiming{
      .queue = lease->offered_at - added_at,
      .compute = std::chrono::duration_cast<Duration>(Seconds(is_likely ? compute_seconds : most)),
      .total = now - added_at,
      .rows = job.work->rows_of(job, task.shard)};
}

std::uint64_t counted(const Job& job, NodeId node) {
  const auto tally = job.tallies.find(node);
  return tally == job.tallies.end() ? 0 : tally->second.tasks;
}

}  // namespace

void Coordinator::heartbeat(NodeId node, const Heartbeat& beat) {
  handle_of(node, [&](TimePoint now) { return scheduler_->heartbeat(node, beat, now); });
}

void Coordinator::heartbeat_missed(NodeId node, const std::string& why) {
  handle_of(node, [&](TimePoint now) { return scheduler_->heartbeat_missed(node, why, now); });
}

void Coordinator::node_gone(NodeId node, const std::string& why, Duration took) {
  handle_of(node, [&](TimePoint now) { return scheduler_->node_gone(node, why, took, now); });
}

void Coordinator::found_no_node(NodeId node, const std::string& what, Duration took) {
  handle_of(node, [&](TimePoint now) { return scheduler_->found_no_node(node, what, took, now); });
}

void Coordinator::task_taken(const TaskId& task) {
  scheduler_.handle([&](TimePoint now) { return scheduler_->task_taken(task, now); });
}

void Coordinator::task_accepted(const TaskId& task) {
  scheduler_.handle([&](TimePoint now) { return scheduler_->task_accepted(task, now); });
}

void Coordinator::task_ended(NodeId node, const TaskId& task, TaskOutcome outcome) {
  scheduler_.handle([&](TimePoint now) {
    for (WorkListener* const listener : work_listeners_) {
      // The calls to a node that has failed are cancelled, which is not what became of its tasks.
      const Node& from = scheduler_->nodes().at(node);
      const auto* const lost = std::get_if<TaskLost>(&outcome);
      const bool is_cut_off = from.state == NodeState::kFailed && lost != nullptr &&
                              lost->reason == LossReason::kCancelled;
      const TaskOutcome cut_off = TaskLost{LossReason::kNodeFailed, {}};
      listener->answered(task, from.address, is_cut_off ? cut_off : outcome);
    }
    return std::visit(
        Overload{[&](TaskRefused&) { return scheduler_->task_refused(node, task, now); },
                 [&](TaskResult& result) { return task_done(node, task, std::move(result), now); },
                 [&](TaskFailed& failed) {
                   return scheduler_->task_failed(node, task, failed.reason, failed.why, now);
                 },
                 [&](TaskDiverged&) { return scheduler_->task_diverged(node, task, now); },
                 [&](TaskLost& lost) {
                   return scheduler_->task_lost(node, task, lost.reason, lost.fault, now);
                 }},
        outcome);
  });
}

Actions Coordinator::task_done(NodeId node, const TaskId& task, TaskResult result, TimePoint now) {
  const Job* const job = scheduler_->find(task.job);
  const std::optional<QueryTiming> timing =
      job == nullptr ? std::nullopt : timing_of(*job, task, result.compute_seconds, now);
  if (!timing) {
    return scheduler_->task_done(node, task, std::move(result), now);
  }
  const std::uint64_t before = counted(*job, node);
  Actions actions = scheduler_->task_done(node, task, std::move(result), now);
  if (counted(*job, node) > before) {
    job_recorders_.add(task.job, *timing, now);
    if (prediction_of(*job) != nullptr) {
      models_.count_batch(job->specification->prediction()->model, *timing, now);
    }
  }
  return actions;
}

std::vector<std::string> Coordinator::live_jobs() {
  const std::unique_lock lock = scheduler_.lock();
  return scheduler_->jobs().live();
}

void Coordinator::keep(TaskResult& result) {
  try {
    result.delta.bytes = blobs_.cache().hold(result.delta.bytes);
  } catch (const CacheError&) {  // The weight update stays in memory.
  }
}

Blob Coordinator::load_input(const std::string& job, const BlobRef& ref) {
  if (const std::unique_lock lock = scheduler_.lock(); scheduler_.is_stopping()) {
    throw Error(ErrorCode::kCancelled, "the coordinator is stopping");
  }
  std::optional<Blob> found;
  try {
    found = blobs_.find(ref);
  } catch (const Error& error) {  // The data is not lost, so the job waits for the store.
    throw Error(ErrorCode::kUnavailable, error.what());
  }
  if (!found) {
    const EndReason why{"data_lost", "its data is missing or corrupt in the store"};
    scheduler_.handle(
        [&](TimePoint now) { return scheduler_->end(job, JobState::kFailed, why, now); });
    throw Error(ErrorCode::kNotFound, why.message);
  }
  return *std::move(found);
}

}  // namespace gradmill::coordinator
