// What the scheduler does when an offer is taken, and when it ends.
#include <algorithm>
#include <utility>

#include "coordinator/core/planted.h"
#include "coordinator/core/scheduler/scheduler.h"

namespace gradmill::coordinator {
namespace {

/// An event of a task of `job`, which may have ended.
Note task_note(const TaskId& task,
               const Job* job,
               const std::string& event,
               const std::string& node) {
  Note note;
  note.job = task.job;
  note.event.event = event;
  note.event.round = task.round;
  note.event.shard = task.shard;
  if (job != nullptr && job->round && job->round->number() == task.round) {
    note.event.attempt = job->round->attempt_of(task.offer);
  }
  note.event.node = node;
  return note;
}

/// Until some node has done one, the job's tasks may be more than any node has memory for.
bool has_a_task_done(const Job& job) {
  return std::any_of(job.tallies.begin(), job.tallies.end(), [](const auto& of_node) {
    return of_node.second.tasks > 0;
  });
}

/// Whether the node keeps saying that it cannot do the job, while there is hope of another one. To
/// set it aside for that would keep it from all jobs.
bool is_better_left_to_others(const Job& job, NodeId node, const std::set<NodeId>& hoped_for) {
  const auto keeps_failing = [&](NodeId one) { return job.unfit_nodes.keeps_failing(one); };
  return keeps_failing(node) && !std::ranges::all_of(hoped_for, keeps_failing);
}

}  // namespace

Actions Scheduler::task_taken(const TaskId& task, TimePoint now) {
  if (Job* const job = holder_of(task)) {
    job->round->take(task.shard, task.offer);
  }
  Actions actions;
  dispatch(now, actions);
  return actions;
}

Actions Scheduler::task_accepted(const TaskId& task, TimePoint now) {
  Job* const job = holder_of(task);
  if (job != nullptr && job->round->accept(task.shard, task.offer, now)) {
    nodes_.accepted(job->round->lease(task.shard, task.offer)->node);
    if (job->state == JobState::kRecovering) {
      job->state = JobState::kRunning;
      ++job->version;
    }
  }
  Actions actions;
  dispatch(now, actions);
  return actions;
}

Actions Scheduler::task_refused(NodeId node, const TaskId& task, TimePoint now) {
  slots_.end_offer(node, task, SlotShares::SlotTime::kWasted, now);
  nodes_.refused(node, now);
  if (!nodes_.usable(node, now)) {
    placement_.reclaim_queue(node);
  }
  Actions actions;
  if (Job* const job = holder_of(task)) {
    job->round->refuse(task.shard, task.offer, now);
    ++job->tallies[node].refused;
    ++job->version;
    life_.end_if_hopeless(*job, task.shard, now, actions);
  }
  dispatch(now, actions);
  return actions;
}

Actions Scheduler::task_done(NodeId node, const TaskId& task, TaskResult result, TimePoint now) {
  const Duration taken = slots_.end_offer(node, task, SlotShares::SlotTime::kUsed, now);
  Actions actions;
  Job* job = jobs_.running(task.job);
  if (planted("result-credited-to-other-job") && !jobs_.running().empty()) {
    job = jobs_.running().begin()->second;
  }
  const bool is_current = job != nullptr && job->round && job->round->number() == task.round &&
                          job->round->has(task.shard);
  if (is_current) {
    std::vector<Round::Lease> superseded;
    const Verdict verdict =
        job->round->complete(task.shard, task.offer, std::move(result), now, superseded);
    if (verdict == Verdict::kCounted ||
        (verdict == Verdict::kDuplicate && planted("reply-counted-twice"))) {
      job->state = JobState::kRunning;
      slots_.measure(*job, node, task.shard, taken, now);
      ++job->tallies[node].tasks;
      if (!planted("version-stands-still")) {
        ++job->version;
      }
      if (planted("copy-not-cancelled")) {
        superseded.clear();
      }
      for (const Round::Lease& lost : superseded) {
        actions.emplace_back(
            CancelTask{lost.node, job->round->id(job->id, task.shard, lost.offer)});
      }
      job->work->task_done({*job, life_, now, actions}, task.shard);
    } else if (verdict == Verdict::kConflict) {
      const std::string first = nodes_.at(job->round->task(task.shard).node).address.text();
      const std::string why = "its result is not bit-identical to the result from " + first;
      nodes_.fault(node, why, now);
      nodes_.failed(node);
      placement_.reclaim_queue(node);
      ++job->tallies[node].failed;
      Note note = task_note(task, job, "results_differ", nodes_.at(node).address.text());
      note.event.warning = true;
      note.event.reason = "conflicting_result";
      note.event.message = why + ": one of the two nodes is faulty";
      actions.emplace_back(std::move(note));
    }
  }
  dispatch(now, actions);
  return actions;
}

Actions Scheduler::task_failed(
    NodeId node, const TaskId& task, LossReason reason, const std::string& why, TimePoint now) {
  // A job that paid for its tries at a broken node would never have its turn at a good one.
  const bool is_node_to_blame = nodes_.at(node).faults_in_a_row > 0;
  slots_.end_offer(node,
                   task,
                   is_node_to_blame ? SlotShares::SlotTime::kWasted : SlotShares::SlotTime::kUsed,
                   now);
  Job* const job = holder_of(task);
  Actions actions;
  note_loss(node, task, reason, why, actions);
  if (job != nullptr) {
    judge_failure(*job, node, task, reason, why, now);
    ++job->tallies[node].failed;
    ++job->version;
  } else if (reason != LossReason::kTooLarge) {
    nodes_.fault(node, why, now);
  }
  nodes_.failed(node);
  placement_.reclaim_queue(node);
  if (job != nullptr) {
    life_.end_if_diverged(*job, task.shard, now, actions);
    life_.end_if_hopeless(*job, task.shard, now, actions);
  }
  dispatch(now, actions);
  return actions;
}

void Scheduler::judge_failure(Job& job,
                              NodeId node,
                              const TaskId& task,
                              LossReason reason,
                              const std::string& why,
                              TimePoint now) {
  Round& round = *job.round;
  if (reason == LossReason::kTooLarge) {
    round.close_to(node, why);
    round.give_back(task.shard, task.offer, now);
    job.unfit_nodes.rule_out(node);
    return;
  }
  const bool is_error = reason == LossReason::kNodeError;
  if (is_error && jobs_.running().size() > 1 &&
      is_better_left_to_others(job, node, nodes_.hoped_for(options_.capacity_timeout, now))) {
    round.close_to(node, why);
    round.leave_to_others(task.shard, task.offer, now);
    job.unfit_nodes.give_up(node, job.still_for(now), now);
  } else {
    if (is_error && !has_a_task_done(job)) {
      const auto before = std::ranges::count(round.task(task.shard).failed_on, node);
      nodes_.doubt(node, why, static_cast<std::uint32_t>(before), now);
    } else {
      nodes_.fault(node, why, now);
    }
    round.fail(task.shard, task.offer, nodes_.at(node).address.text() + ": " + why, now);
  }
  if (is_error) {
    job.unfit_nodes.note_error(node);
  }
}

Actions Scheduler::task_diverged(NodeId node, const TaskId& task, TimePoint now) {
  slots_.end_offer(node, task, SlotShares::SlotTime::kUsed, now);
  Actions actions;
  if (Job* const job = holder_of(task)) {
    Note note = task_note(task, job, "task_diverged", nodes_.at(node).address.text());
    note.event.warning = true;
    note.event.reason = "diverged";
    note.event.message = "its loss is no longer finite";
    actions.emplace_back(std::move(note));
    job->round->diverge(task.shard, task.offer, now);
    ++job->version;
    life_.end_if_diverged(*job, task.shard, now, actions);
  }
  dispatch(now, actions);
  return actions;
}

Actions Scheduler::task_lost(NodeId node,
                             const TaskId& task,
                             LossReason reason,
                             const std::optional<std::string>& fault,
                             TimePoint now) {
  const TimePoint offered_at =
      now - slots_.end_offer(node, task, SlotShares::SlotTime::kWasted, now);
  Actions actions;
  // What breaks when a node leaves is no fault of it.
  const bool is_fault = fault && nodes_.at(node).state != NodeState::kLeft;
  if (is_fault) {
    nodes_.fault(node, *fault, now);
    placement_.reclaim_queue(node);
  }
  if (Job* const job = holder_of(task)) {
    if (is_fault) {
      nodes_.failed(node);  // Others were counted when they were taken back, or were not wanted.
      note_loss(node, task, reason, *fault, actions);
      job->round->lose(task.shard, task.offer, now);
      ++job->tallies[node].failed;
    } else {
      job->round->give_back(task.shard, task.offer, now);
      if (reason == LossReason::kWorksForOthers) {
        job->round->excuse_idleness(now);  // It waits for its turn there, as among our own jobs.
      }
      nodes_.set_works_for_others(node, reason == LossReason::kWorksForOthers);
      if (nodes_.at(node).measured_at <= offered_at) {  // Else a task has left room since.
        placement_.leave_alone(node, now);
      }
    }
    ++job->version;
    life_.end_if_hopeless(*job, task.shard, now, actions);
  }
  dispatch(now, actions);
  return actions;
}

Job* Scheduler::holder_of(const TaskId& task) {
  Job* const job = jobs_.running(task.job);
  const bool holds = job != nullptr && job->round && job->round->number() == task.round &&
                     job->round->lease(task.shard, task.offer) != nullptr;
  return holds ? job : nullptr;
}

void Scheduler::note_loss(NodeId node,
                          const TaskId& task,
                          LossReason reason,
                          const std::string& why,
                          Actions& actions) const {
  Note note =
      task_note(task, jobs_.running(task.job), "task_failed", nodes_.at(node).address.text());
  note.event.warning = true;
  note.event.reason = name_of(reason);
  note.event.message = why;
  actions.emplace_back(std::move(note));
}

}  // namespace gradmill::coordinator
