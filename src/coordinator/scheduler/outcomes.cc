#include "coordinator/scheduler/outcomes.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "coordinator/scheduler/attempts.h"
#include "coordinator/scheduler/job_lifecycle.h"
#include "job/planted.h"
#include "job/task_output.h"

namespace gradmill::coordinator::sched {
namespace {

/// A live attempt and what it belongs to.
struct AttemptContext {
  Run& run;
  ScheduledTask& task;
  TrackedNode& node;
  LiveAttempt attempt;  ///< A copy, which stays valid after the attempt is retired.

  void count(std::uint64_t NodeTally::* counter) const {
    ++(node.tally.*counter);
    ++(run.job->tallies[node.address.text()].*counter);
  }
};

/// Returns nullopt if the attempt has been cancelled. The attempt must have occupied a slot.
std::optional<AttemptContext> find_live_attempt(ClusterState& state,
                                                TrackedNode& node,
                                                const TaskId& id) {
  Run* const run = state.run_of(*state.jobs.find(id.job));
  ScheduledTask* const task = run == nullptr ? nullptr : run->tasks.find(id.key());
  if (task != nullptr) {
    for (const LiveAttempt& attempt : task->attempts) {
      if (attempt.id == id.attempt) {
        return AttemptContext{*run, *task, node, attempt};
      }
    }
  }
  return std::nullopt;
}

void on_accepted(ClusterState& state, const AttemptContext& context) {
  const auto& [run, task, node, attempt] = context;
  run.stalled_since.reset();
  run.backoff.accept();
  if (!attempt.confirmed) {
    node.refusal_share -= kSmoothing * node.refusal_share;
  }
  if (run.job->state == JobState::kRecovering) {
    state.jobs.set_state(*run.job, JobState::kRunning);
  }
}

/// Accounts for an attempt that has produced a result or a checkpoint, and cancels other copies.
void on_output(ClusterState& state, const AttemptContext& context, const TaskResult& result) {
  const auto& [run, task, node, attempt] = context;
  on_accepted(state, context);
  state.nodes.close_breaker(node);
  for (const LiveAttempt& other_copy : task.attempts) {
    if (other_copy.started_at <
        attempt.started_at) {  // The policy should learn that its node is slow.
      run.node_speeds[other_copy.node].add(
          task.slot_time + (state.now - other_copy.started_at), task.definition->rows, state.now);
    }
  }
  cancel_attempts(state, run, task);

  const Duration elapsed = state.now - attempt.started_at;
  const double compute = std::min(result.compute_seconds, to_seconds(elapsed));
  task.slot_time += elapsed;
  task.report.compute += compute;
  const double transfer = std::max(0.0, to_seconds(elapsed) - compute - result.delay_seconds);
  task.report.transfer += transfer;
  run.has_stored_payloads |= std::ranges::any_of(
      result.payloads, [](const Payload& payload) { return payload.blob.pin != nullptr; });
  run.job->locality.record_result(task.definition->input, result, node.id);
  run.job->locality.record_transfer(attempt.moved_bytes, transfer);
}

void on_done(ClusterState& state, const AttemptContext& context, TaskResult result) {
  const auto& [run, task, node, attempt] = context;
  on_output(state, context, result);
  context.count(&NodeTally::tasks);
  node.last_result_at = state.now;
  run.task_times.add(task.slot_time);
  run.speed.add(task.slot_time, task.definition->rows, state.now);
  run.node_speeds[node.id].add(task.slot_time, task.definition->rows, state.now);

  const TaskKey key = task.key();
  TaskReport report = std::move(task.report);
  report.node = node.address.text();
  report.wait =
      std::max(0.0, to_seconds(state.now - task.created_at) - report.compute - report.transfer);
  report.epochs = result.epochs;
  report.loss = result.loss;
  if (task.is_resumable()) {
    report.curve = result.progress.curve;
    report.log = result.progress.log;
  }
  ++run.uncommitted_results[key.step][report.node];
  run.tasks.erase(task);
  deliver(state, run, job::TaskFinished{key, std::move(result), std::move(report)});
}

void on_yielded(ClusterState& state, const AttemptContext& context, TaskResult result) {
  const auto& [run, task, node, attempt] = context;
  on_output(state, context, result);
  if (!planted("checkpoint-dropped")) {
    task.checkpoint = result.output;
  }
  task.budget = {.diverged_on = task.budget.diverged_on};
  task.ready_at = state.now;
  task.yielded_on = node.id;
  deliver(state, run, job::TaskProgressed{task.key(), std::move(result.progress)});
  deliver(state, run, job::TaskCheckpointed{task.key(), std::move(result.output)});
}

void accept_divergence(ClusterState& state, Run& run, ScheduledTask& task) {
  const TaskKey key = task.key();
  cancel_attempts(state, run, task);
  run.tasks.erase(task);
  deliver(state, run, job::TaskDiverged{key});
}

void on_diverged(ClusterState& state, const AttemptContext& context) {
  const auto& [run, task, node, attempt] = context;
  on_accepted(state, context);
  log_attempt(state,
              run,
              task.key(),
              attempt,
              {.warning = true,
               .event = "task_diverged",
               .reason = "diverged",
               .message = "its loss is no longer finite"});
  if (task.budget.diverged_on) {
    accept_divergence(state, run, task);
  } else {
    task.budget.diverged_on = node.id;  // The node may be faulty.
    run.diverged.insert(task.key());
  }
}

void report_failure(ClusterState& state,
                    const AttemptContext& context,
                    std::string_view reason,
                    const std::string& message) {
  context.count(&NodeTally::failed);
  log_attempt(
      state,
      context.run,
      context.task.key(),
      context.attempt,
      {.warning = true, .event = "task_failed", .reason = std::string(reason), .message = message});
}

void on_lost(ClusterState& state,
             const AttemptContext& context,
             std::string_view reason,
             const std::string& message) {
  report_failure(state, context, reason, message);
  context.run.crash_suspects[context.node.id][context.task.key()] |= context.attempt.confirmed;
}

/// Returns true if the job has failed, which destroys the run.
bool fail_if_exhausted(ClusterState& state,
                       const Run& run,
                       const ScheduledTask& task,
                       const std::string& latest) {
  const std::optional<EndReason> verdict =
      task.budget.verdict(run.eligible, run.kind->task_name(task.key()), latest);
  if (verdict) {
    fail_job(state, *run.job, *verdict);
  }
  return verdict.has_value();
}

/// Counts a failed attempt against its node and its task.
void charge_failure(ClusterState& state,
                    const AttemptContext& context,
                    const AttemptOutcome& outcome) {
  const auto& [run, task, node, attempt] = context;
  report_failure(state, context, name_of(outcome.status), outcome.message);
  state.nodes.open_breaker(node, outcome.message, state.now);
  // Repeated copies on a faulty node must not use up the budget while a healthy node is at work.
  if (task.attempts.empty() || !task.budget.covers({node.id})) {
    task.budget.failures.push_back(node.id);
  }
}

/// Keeps the items that have succeeded, because the next node may fail on others.
void on_worker_fault(ClusterState& state, const AttemptContext& context, AttemptOutcome outcome) {
  const auto& [run, task, node, attempt] = context;
  on_accepted(state, context);
  charge_failure(state, context, outcome);
  const job::ItemRetry& items = task.definition->items;
  PartialResult& partial = run.partial_results[task.key()];
  Blob& output = outcome.result.output;
  if (!partial.nodes.empty()) {
    output = job::unhashed_blob(items.merge(*partial.result.output.bytes, *output.bytes));
  }
  partial.fault = items.find_fault(*output.bytes);
  partial.result = std::move(outcome.result);
  partial.nodes.push_back(node.id);
  partial.elapsed = state.now - attempt.started_at;
  state.filters_expire_at = state.now;  // The job may now leave its partition.
}

void handle_outcome(ClusterState& state, const AttemptContext& context, AttemptOutcome outcome) {
  const auto& [run, task, node, attempt] = context;
  retire_attempt(state, run, task, attempt, outcome.status == AttemptStatus::kDone);
  run.stalled_since = run.stalled_since.value_or(state.now);  // Unless on_accepted() follows.
  switch (outcome.status) {
    case AttemptStatus::kDone:
      on_done(state, context, std::move(outcome.result));
      break;
    case AttemptStatus::kYielded:
      on_yielded(state, context, std::move(outcome.result));
      break;
    case AttemptStatus::kDiverged:
      on_diverged(state, context);
      break;
    case AttemptStatus::kRefused:
      context.count(&NodeTally::refused);
      if (attempt.moved_bytes > 0) {
        run.job->locality.forget(task.definition->input, node.id);
      }
      node.refusal_share += kSmoothing * (1 - node.refusal_share);
      [[fallthrough]];
    case AttemptStatus::kBusy:
    case AttemptStatus::kCancelled:
    case AttemptStatus::kNotFound:
      run.backoff.reject({node.id, outcome.status}, state.now, state.random);
      break;
    case AttemptStatus::kUnavailable:
      run.stalled_since.reset();  // A store outage is no lack of nodes.
      run.backoff.reject({node.id, outcome.status}, state.now, state.random);
      break;
    case AttemptStatus::kConnectionLost:
      if (node.state != NodeState::kLeft) {
        on_lost(state, context, name_of(outcome.status), outcome.message);
        state.nodes.open_breaker(node, outcome.message, state.now);
      }
      break;
    case AttemptStatus::kInvalidResult:
    case AttemptStatus::kNodeError:
      charge_failure(state, context, outcome);
      if (!run.partial_results.contains(task.key())) {
        fail_if_exhausted(
            state, run, task, fmt::format("{}: {}", node.address.text(), outcome.message));
      }
      break;
    case AttemptStatus::kWorkerFault:
      on_worker_fault(state, context, std::move(outcome));
      break;
    case AttemptStatus::kTooLarge:
      report_failure(state, context, name_of(outcome.status), outcome.message);
      run.too_small[node.id] = outcome.message;
      state.filters_expire_at = state.now;
      break;
    case AttemptStatus::kBadObject:
      fail_job(state, *run.job, {kInvalidInputReason, outcome.message});
      break;
    case AttemptStatus::kInputLost:
      fail_job(state, *run.job, {"data_lost", outcome.message});
      break;
  }
}

/// Accepts one divergence that cannot be confirmed. Returns whether there was one.
bool accept_next_divergence(ClusterState& state, Run& run) {
  std::erase_if(run.diverged, [&](TaskKey key) { return run.tasks.find(key) == nullptr; });
  for (const TaskKey key : run.diverged) {
    ScheduledTask& task = *run.tasks.find(key);
    if (task.attempts.empty() && task.budget.preferred(run.eligible).empty()) {
      accept_divergence(state, run, task);
      return true;
    }
  }
  return false;
}

/// Returns the nodes that should try an item before it is blamed: the eligible nodes, and those
/// that have only just gone, as for a reboot.
std::vector<NodeId> confirming_nodes(ClusterState& state, const Run& run) {
  constexpr Duration kAbsenceMax = std::chrono::minutes(2);
  std::vector<NodeId> nodes = run.eligible;
  for (const TrackedNode* const node : state.nodes.current()) {
    const bool is_absent =
        node->state != NodeState::kAlive && !node->removed && !node->duplicate_of;
    if (is_absent && !run.job->lacks_runtime(*node) &&
        allows_node(run.job->options.nodes, node->hello.name, node->address) &&
        node->last_contact && !state.is_due(*node->last_contact + kAbsenceMax)) {
      nodes.push_back(node->id);
    }
  }
  return nodes;
}

/// Accepts one partial result that needs no further attempt. Returns whether there was one.
bool accept_next_partial_result(ClusterState& state, Run& run) {
  std::erase_if(run.partial_results,
                [&](const auto& entry) { return run.tasks.find(entry.first) == nullptr; });
  for (auto& [key, partial] : run.partial_results) {
    ScheduledTask& task = *run.tasks.find(key);
    // A first attempt on another node may still succeed.
    const bool is_pending = std::ranges::any_of(
        task.attempts, [&](const LiveAttempt& live) { return !task.budget.covers({live.node}); });
    if (partial.fault &&
        (is_pending || !task.budget.confirms(*partial.fault, confirming_nodes(state, run)))) {
      if (task.budget.covers(run.eligible)) {
        run.stalled_since.reset();  // Waiting for an absent node is no lack of capacity.
      }
      continue;
    }
    for (const NodeId node : partial.nodes) {  // Bad items must not keep nodes from other work.
      state.nodes.close_breaker(state.nodes.at(node));
    }
    const LiveAttempt last = {.node = partial.nodes.back(),
                              .started_at = state.now - partial.elapsed};
    on_done(state, {run, task, state.nodes.at(last.node), last}, std::move(partial.result));
    return true;
  }
  return false;
}

}  // namespace

void record_progress(ClusterState& state,
                     TrackedNode& node,
                     const TaskId& id,
                     ml::FitProgress progress) {
  const auto slot = node.attempts.find(id);
  if (slot == node.attempts.end()) {
    return;
  }
  slot->second.running = true;
  const std::optional<AttemptContext> context = find_live_attempt(state, node, id);
  if (!context) {
    return;
  }
  if (!context->attempt.confirmed) {
    on_accepted(state, *context);
    std::ranges::find(context->task.attempts, id.attempt, &LiveAttempt::id)->confirmed = true;
  }
  const TaskInput& input = context->task.definition->input;
  if (input.is_resumable() && progress.fraction > 0) {
    state.nodes.close_breaker(node);
  }
  if (input.is_resumable() || input.operation == Operation::kFitRound) {
    deliver(state, context->run, job::TaskProgressed{id.key(), std::move(progress)});
  }
}

void record_outcome(ClusterState& state,
                    TrackedNode& node,
                    const TaskId& id,
                    AttemptOutcome outcome) {
  const auto slot = node.attempts.extract(id);  // Keeps the key alive, in case `id` refers to it.
  if (slot.empty()) {
    return;
  }
  --state.jobs.find(id.job)->occupied_slots;
  if (const std::optional<AttemptContext> context = find_live_attempt(state, node, id)) {
    handle_outcome(state, *context, std::move(outcome));
  }
}

void abandon_attempts(ClusterState& state, TrackedNode& node, const std::string& reason) {
  if (node.attempts.empty()) {
    return;
  }
  for (auto next = node.attempts.begin(); next != node.attempts.end();) {
    if (const std::optional<AttemptContext> context =
            find_live_attempt(state, node, (next++)->first)) {
      cancel_attempt(state, context->run, context->task, context->attempt);
      if (node.state != NodeState::kLeft) {
        on_lost(state, *context, reason, node.state_reason);
      }
    }
  }
  state.outbox.send(AbortCalls{node.id});
}

void resolve_crash_suspects(ClusterState& state, const TrackedNode& node, bool crashed) {
  state.for_each_run([&](Run& run) {
    const auto suspects = run.crash_suspects.extract(node.id);
    if (suspects.empty() || !crashed) {
      return;
    }
    for (const auto& [key, confirmed] : suspects.mapped()) {
      ScheduledTask* const task = run.tasks.find(key);
      if (task == nullptr) {
        continue;
      }
      task->confirm_start = true;
      if (confirmed) {  // Otherwise the process may have died before the attempt arrived.
        task->budget.crashes.push_back(node.id);
        if (fail_if_exhausted(state, run, *task, node.address.text() + "; see the nodes' logs")) {
          return;
        }
      }
    }
  });
}

void accept_unconfirmable_divergences(ClusterState& state) {
  state.for_each_run([&](Run& run) {
    const JobEntry& job = *run.job;
    while (!job.transition && accept_next_divergence(state, run)) {
    }
  });
}

void accept_confirmed_worker_faults(ClusterState& state) {
  state.for_each_run([&](Run& run) {
    const JobEntry& job = *run.job;
    while (state.run_of(job) != nullptr && accept_next_partial_result(state, run)) {
    }
  });
}

}  // namespace gradmill::coordinator::sched
