#include "coordinator/scheduler/placement.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <iterator>
#include <limits>
#include <optional>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "coordinator/scheduler/attempts.h"

namespace gradmill::coordinator::sched {
namespace {

constexpr Duration kPostponementMax = std::chrono::milliseconds(250);
constexpr Duration kStragglerMin = std::chrono::seconds(1);

Duration straggler_threshold(const Run& run) {
  return std::max(kStragglerMin, 2 * run.task_times.median().value_or(Duration::zero()));
}

bool has_available_slot(const ClusterState& state, const Run& run) {
  return std::ranges::any_of(run.eligible, [&](NodeId id) {
    const TrackedNode& node = state.nodes.at(id);
    return available_slots(state, run, node) > 0 && !run.skips(node, state.now);
  });
}

/// Returns the nodes among which the policy picks for a task: those with an available slot and, if
/// the task `may_wait`, those busy with the job's own non-resumable tasks. The result is empty if
/// no node has an available slot.
std::vector<NodeView> candidates(const ClusterState& state,
                                 const Run& run,
                                 const ScheduledTask& task,
                                 bool may_wait) {
  if (run.partial_results.contains(task.key()) && task.budget.covers(run.eligible)) {
    return {};  // Only a node that is absent could add to its result.
  }
  std::vector<NodeId> nodes = usable_nodes(state, run);
  for (const LiveAttempt& attempt : task.attempts) {
    std::erase(nodes, attempt.node);
  }
  if (!task.budget.is_untouched()) {
    nodes = task.budget.preferred(std::move(nodes));
  }
  std::vector<NodeView> views;
  views.reserve(nodes.size());
  double fastest = std::numeric_limits<double>::infinity();
  for (const NodeId id : nodes) {
    const TrackedNode& node = state.nodes.at(id);
    const std::uint32_t available = available_slots(state, run, node);
    if (available > 0 || (may_wait && run.tasks.has_non_resumable_attempt(id))) {
      const double speed = run.node_speeds[id].seconds_per_row();
      views.push_back({id, node.slots() - available, node.slots(), speed, node.refusal_share});
      fastest = speed > 0 ? std::min(fastest, speed) : fastest;
    }
  }
  if (std::ranges::none_of(views, &NodeView::has_free_slot)) {
    return {};
  }
  for (NodeView& view : views) {
    if (!run.tasks.has_non_resumable_attempt(view.id)) {
      view.seconds_per_row =
          run.node_speeds[view.id].optimistic_seconds_per_row(fastest, state.now);
    }
  }
  return views;
}

/// Releases the tasks that are queued for a node that is slow or is no longer a candidate.
void review_queues(ClusterState& state, Run& run) {
  const auto& queues = run.tasks.queues();
  for (auto next = queues.begin(); next != queues.end();) {
    const auto& [id, queue] = *next++;
    const TrackedNode& node = state.nodes.at(id);
    const bool is_full = available_slots(state, run, node) == 0;
    if (!run.can_use(node, state.now) || (is_full && !run.tasks.has_non_resumable_attempt(id))) {
      run.tasks.dissolve_queue(id);
    } else if (is_full && state.is_due(queue.advanced_at + straggler_threshold(run))) {
      for (const auto& [key, task] : queue.tasks) {
        task->moved_from = id;
      }
      run.tasks.dissolve_queue(id);
    }
  }
}

bool start_queued_task(ClusterState& state, Run& run) {
  for (const auto& [id, queue] : run.tasks.queues()) {
    if (TrackedNode& node = state.nodes.at(id); available_slots(state, run, node) > 0) {
      start_attempt(state, run, *queue.tasks.begin()->second, node);
      return true;
    }
  }
  return false;
}

std::optional<NodeId> pick_node(ClusterState& state,
                                const Run& run,
                                const ScheduledTask& task,
                                const std::vector<NodeView>& views) {
  // The node on which a task has yielded already has its data and its checkpoint.
  const bool can_stay = task.yielded_on && std::ranges::any_of(views, [&](const NodeView& view) {
                          return view.id == task.yielded_on && view.has_free_slot();
                        });
  return can_stay ? task.yielded_on : state.policy->pick(views, run.tasks.waiting().size());
}

void start_and_log_move(ClusterState& state, Run& run, ScheduledTask& task, TrackedNode& node) {
  const NodeId origin = task.moved_from.value_or(node.id);
  start_attempt(state, run, task, node);
  if (origin != node.id) {
    log_attempt(state,
                run,
                task.key(),
                task.attempts.back(),
                {.event = "task_moved",
                 .message = fmt::format("takes over the task because {} is slow",
                                        state.nodes.at(origin).address.text())});
  }
}

/// Returns the nodes that the run can use and that have a slot for it.
std::vector<NodeId> free_nodes(const ClusterState& state, const Run& run) {
  std::vector<NodeId> nodes = usable_nodes(state, run);
  std::erase_if(nodes,
                [&](NodeId id) { return available_slots(state, run, state.nodes.at(id)) == 0; });
  return nodes;
}

/// Delay scheduling: returns those of the `free` nodes that may run a task now, or nullopt if the
/// task has no reason to wait for certain nodes. See IdleTime.
std::optional<std::vector<NodeId>> nodes_near_data(ClusterState& state,
                                                   const Run& run,
                                                   const ScheduledTask& task,
                                                   const std::vector<NodeId>& free) {
  const DataLocality& locality = run.job->locality;
  const DataLocality::Copies* const copies = locality.copies_to_wait_for(task.definition->input);
  if (copies == nullptr || !task.budget.is_untouched() ||
      std::ranges::none_of(copies->nodes,
                           [&](NodeId id) { return run.can_use(state.nodes.at(id), state.now); })) {
    return std::nullopt;
  }
  std::vector<NodeId> nodes;
  std::ranges::copy_if(
      free, std::back_inserter(nodes), [&](NodeId id) { return copies->nodes.contains(id); });
  if (nodes.empty()) {
    const TimePoint arrival = state.now + locality.transfer_time(copies->bytes);
    std::ranges::copy_if(free, std::back_inserter(nodes), [&](NodeId id) {
      return state.is_due(arrival - run.idle_time.of(id));
    });
  }
  return nodes;
}

/// Starts a task on the one of the free `nodes` that the policy picks. Returns whether it did.
bool start_near_data(ClusterState& state,
                     Run& run,
                     ScheduledTask& task,
                     const std::vector<NodeId>& nodes) {
  std::vector<NodeView> views = candidates(state, run, task, false);
  std::erase_if(views,
                [&](const NodeView& view) { return !std::ranges::contains(nodes, view.id); });
  const std::optional<NodeId> picked = state.policy->pick(views, 1);
  if (picked) {
    start_and_log_move(state, run, task, state.nodes.at(*picked));
    if (task.attempts.back().moved_bytes > 0) {
      run.idle_time.reset(*picked);
    }
  }
  return picked.has_value();
}

/// Offers the waiting tasks to the policy, in order, until one starts. Returns whether one did.
bool start_waiting_task(ClusterState& state, Run& run) {
  const TaskSet::Index& waiting = run.tasks.waiting();
  if (waiting.empty() || !has_available_slot(state, run)) {
    return false;
  }
  const bool is_overdue = run.postponed_until.value_or(kNever) <= state.now;
  const std::vector<NodeId> free = free_nodes(state, run);
  bool waits_for_data = false;
  for (auto next = waiting.begin(); next != waiting.end();) {
    ScheduledTask& task = *(next++)->second;
    if (const auto nodes = nodes_near_data(state, run, task, free)) {
      if (!nodes->empty() && start_near_data(state, run, task, *nodes)) {
        return true;
      }
      waits_for_data = true;
      continue;
    }
    const std::vector<NodeView> views =
        candidates(state, run, task, !is_overdue && !task.moved_from);
    if (views.empty()) {
      continue;  // It has failed on the free nodes, and waits for another one.
    }
    const std::optional<NodeId> picked = pick_node(state, run, task, views);
    if (!picked) {
      run.postponed_until = run.postponed_until.value_or(state.now + kPostponementMax);
      break;
    }
    if (TrackedNode& node = state.nodes.at(*picked); available_slots(state, run, node) > 0) {
      start_and_log_move(state, run, run.job->locality.best_task(waiting, task, node.id), node);
      run.postponed_until.reset();
      return true;
    }
    run.tasks.enqueue(task, *picked, state.now);
  }
  if (waits_for_data) {
    run.idle_time.start(free, state.now);
  }
  return false;
}

/// Work stealing: starts a task that is queued for a full node on a node with an available slot.
bool steal_queued_task(ClusterState& state, Run& run) {
  if (run.tasks.queues().empty() || !has_available_slot(state, run)) {
    return false;
  }
  for (const auto& [id, queue] : run.tasks.queues()) {
    ScheduledTask& task = *queue.tasks.begin()->second;
    if (const auto picked = state.policy->pick(candidates(state, run, task, false), 1)) {
      start_attempt(state, run, task, state.nodes.at(*picked));
      return true;
    }
  }
  return false;
}

bool start_next_task(ClusterState& state) {
  const std::vector<Run*> runs =
      state.ranked_runs([](const Run& run) { return run.tasks.wants_slots(); });
  for (Run* const run : runs) {
    review_queues(state, *run);
    if (start_queued_task(state, *run) || start_waiting_task(state, *run)) {
      return true;
    }
    // A policy's queues may leave a slot idle, but must not pass it to a job that ranks lower.
    if (run != runs.back() && steal_queued_task(state, *run)) {
      return true;
    }
  }
  return false;
}

void start_copy(ClusterState& state, Run& run, ScheduledTask& task) {
  const std::optional<NodeId> picked = state.policy->pick(candidates(state, run, task, false), 1);
  if (!picked) {
    return;
  }
  const TrackedNode& slow = state.nodes.at(task.attempts.front().node);
  TrackedNode& node = state.nodes.at(*picked);
  start_attempt(state, run, task, node);
  ++node.speculative_attempts;
  log_attempt(
      state,
      run,
      task.key(),
      task.attempts.back(),
      {.event = "straggler_copied",
       .message = fmt::format("runs a speculative copy because {} is slow", slow.address.text())});
}

}  // namespace

void place_tasks(ClusterState& state) {
  for (auto& [number, run] : state.runs) {
    run.idle_time.stop(state.now);
    if (state.is_due(run.backoff.retry_at())) {
      run.backoff.expire();
    }
  }
  while (start_next_task(state)) {
  }
  for (auto& [number, run] : state.runs) {
    state.wake_at(run.postponed_until.value_or(kNever));
    for (const auto& [node, queue] : run.tasks.queues()) {
      state.wake_at(queue.advanced_at + straggler_threshold(run));
    }
  }
}

void copy_stragglers(ClusterState& state) {
  const auto can_copy = [&](const Run& run) {
    return run.task_times.median() && run.tasks.attempts() > 0 && has_available_slot(state, run);
  };
  for (Run* const run : state.ranked_runs(can_copy)) {
    const Duration threshold = straggler_threshold(*run);
    for (const auto& [key, task] : run->tasks.in_flight()) {
      if (task->attempts.size() == 1 &&
          state.is_due(task->attempts.front().started_at + threshold - task->slot_time)) {
        start_copy(state, *run, *task);
      }
    }
  }
}

}  // namespace gradmill::coordinator::sched
