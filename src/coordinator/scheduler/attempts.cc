#include "coordinator/scheduler/attempts.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "job/planted.h"

namespace gradmill::coordinator::sched {
namespace {

/// A job can save up this many leases, or batches, per slot of the cluster.
constexpr double kCreditPerSlot = 2;

/// Revokes the worst-ranked job's reservation if the node has more of them than idle slots.
void revoke_excess_reservation(ClusterState& state, const TrackedNode& node) {
  const std::vector<Run*> holders =
      state.ranked_runs([&](const Run& run) { return run.reservations.on(node.id) > 0; });
  std::uint32_t reserved = 0;
  for (const Run* const holder : holders) {
    reserved += holder->reservations.on(node.id);
  }
  if (reserved > node.idle_slots()) {
    holders.back()->reservations.consume(node.id);
  }
}

}  // namespace

void charge_slot_time(ClusterState& state, Duration elapsed) {
  const auto contenders = std::ranges::count_if(
      state.runs, [](const auto& entry) { return entry.second.tasks.wants_slots(); });
  std::uint64_t batch_rows = 0;
  for (const auto& [number, run] : state.runs) {
    const bool others_wait = contenders > (run.tasks.wants_slots() ? 1 : 0);
    const std::size_t slots = run.tasks.attempts() + (others_wait ? run.reservations.size() : 0);
    state.shares.charge(run.share, static_cast<double>(slots) * to_seconds(elapsed));
    const job::Summary& summary = run.job->latest_summary;
    batch_rows = std::max(batch_rows, std::min<std::uint64_t>(summary.batch_rows, summary.rows));
  }
  const double credit = kCreditPerSlot * static_cast<double>(state.live_slots);
  state.shares.limit_credit(credit * to_seconds(state.options.lease),
                            credit * static_cast<double>(batch_rows));
}

void expire_reservations(ClusterState& state) {
  state.for_each_run([&](Run& run) {
    run.reservations.end_if([&](NodeId node, TimePoint expiry) {
      return !run.is_eligible(node) || state.is_due(expiry);
    });
  });
}

std::uint32_t available_slots(const ClusterState& state, const Run& run, const TrackedNode& node) {
  std::uint32_t slots = node.idle_slots();
  for (auto entry = state.runs.begin(); slots > 0 && entry != state.runs.end(); ++entry) {
    const Run& other = entry->second;
    const std::uint32_t reserved = &other == &run ? 0 : other.reservations.on(node.id);
    if (reserved > 0 && state.rank(other) < state.rank(run)) {
      slots -= std::min(slots, reserved);
    }
  }
  return slots;
}

std::vector<NodeId> usable_nodes(const ClusterState& state, const Run& run) {
  std::vector<NodeId> nodes = run.eligible;
  std::erase_if(nodes, [&](NodeId node) { return run.skips(state.nodes.at(node), state.now); });
  return nodes;
}

void start_attempt(ClusterState& state, Run& run, ScheduledTask& task, TrackedNode& node) {
  JobEntry& job = *run.job;
  const TaskId id = run.task_id(task.key(), run.attempt_base + ++task.starts);
  TaskRequest request{id,
                      job.digest,
                      task.yielded_on == node.id ? LoadRule::kNone : state.policy->load_rule(),
                      task.definition->input};
  request.input.checkpoint = task.checkpoint;
  state.outbox.send(StartAttempt{
      node.id, std::move(request), task.definition, task.ready_at, task.confirm_start});

  task.report.attempts += task.yielded_on ? 0U : 1U;
  task.yielded_on.reset();
  task.moved_from.reset();
  const std::uint64_t moved_bytes = job.locality.record(task.definition->input, node.id);
  run.tasks.add_attempt(
      task,
      {.node = node.id, .id = id.attempt, .started_at = state.now, .moved_bytes = moved_bytes});
  job.highest_attempt = std::max(job.highest_attempt, id.attempt);

  ++job.occupied_slots;
  node.attempts.emplace(id, Attempt{state.now});
  run.reservations.consume(node.id);
  revoke_excess_reservation(state, node);
  state.shares.occupy_slot(run.share, task.definition->rows);
}

void retire_attempt(
    ClusterState& state, Run& run, ScheduledTask& task, LiveAttempt attempt, bool has_result) {
  run.tasks.remove_attempt(task, attempt.id);
  state.shares.release_slot(run.share, has_result ? 0 : task.definition->rows);
  state.nodes.at(attempt.node)
      .recent_usage.add(run.job->number, state.now - attempt.started_at, state.now);
  ++run.job->revision;
  const bool has_gaps = !task.is_resumable() && !run.share.counts_rows();
  if (has_result && has_gaps && !planted("lease-not-reserved")) {
    run.reservations.add(attempt.node, deadline_after(attempt.started_at, state.options.lease));
  }
}

void cancel_attempt(ClusterState& state, Run& run, ScheduledTask& task, LiveAttempt attempt) {
  const TaskId id = run.task_id(task.key(), attempt.id);
  retire_attempt(state, run, task, attempt, false);
  state.outbox.send(CancelAttempt{attempt.node, id});
  if (planted("slot-freed-on-cancel")) {
    run.job->occupied_slots -= state.nodes.at(attempt.node).attempts.erase(id);
  }
}

void cancel_attempts(ClusterState& state, Run& run, ScheduledTask& task) {
  while (!task.attempts.empty()) {
    cancel_attempt(state, run, task, task.attempts.back());
  }
}

void log_attempt(
    ClusterState& state, const Run& run, TaskKey key, const LiveAttempt& attempt, JobEvent event) {
  event.round = key.step;
  event.shard = key.index;
  event.attempt = attempt.id - run.attempt_base;
  event.node = state.nodes.at(attempt.node).address.text();
  state.outbox.log(run.job->id, std::move(event));
}

}  // namespace gradmill::coordinator::sched
