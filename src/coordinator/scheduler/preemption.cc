#include "coordinator/scheduler/preemption.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <tuple>
#include <utility>
#include <vector>

#include "coordinator/scheduler/attempts.h"
#include "job/planted.h"

namespace gradmill::coordinator::sched {
namespace {

/// Ranks change as slot time accrues, so they are compared this often while a job waits.
constexpr Duration kRankingInterval = std::chrono::milliseconds(100);

struct RunningFit {
  const Run* run = nullptr;
  const ScheduledTask* task = nullptr;
  LiveAttempt* attempt = nullptr;
  FairShare::Rank rank;
};

std::vector<RunningFit> running_fits(ClusterState& state) {
  std::vector<RunningFit> fits;
  for (const auto& [number, run] : state.runs) {
    if (run.tasks.resumable_attempts() == 0) {
      continue;
    }
    for (const auto& [key, task] : run.tasks.in_flight()) {
      for (LiveAttempt& attempt : task->attempts) {
        if (task->is_resumable()) {
          fits.push_back({&run, task, &attempt, state.rank(run)});
        }
      }
    }
  }
  return fits;
}

void request_yield(ClusterState& state, const RunningFit& fit) {
  if (!std::exchange(fit.attempt->yielding, true)) {
    state.outbox.send(
        YieldAttempt{fit.attempt->node, fit.run->task_id(fit.task->key(), fit.attempt->id)});
  }
}

/// Returns when the fit has run for `slice`. The slice grows with the size of large checkpoints, so
/// that moving them takes a bounded share of the time.
TimePoint end_of_slice(const RunningFit& fit, Duration slice) {
  constexpr double kCheckpointBytesPerSlice = 24 << 20;
  const auto bytes = static_cast<double>(fit.task->definition->output_bytes_max);
  const auto scaled = slice * std::max(1.0, bytes / kCheckpointBytesPerSlice);
  return scaled >= Duration::max() ? kNever
                                   : deadline_after(fit.attempt->started_at,
                                                    std::chrono::duration_cast<Duration>(scaled));
}

bool is_checkpoint_due(ClusterState& state, const RunningFit& fit) {
  // A straggler's checkpoint would cancel its copy before the copy could overtake it.
  return fit.task->attempts.size() == 1 && !planted("no-periodic-checkpoint") &&
         state.is_due(end_of_slice(fit, state.options.checkpoint_interval));
}

bool is_preemptible(ClusterState& state, const RunningFit& fit, const Run& by) {
  if (fit.run == &by || fit.rank < state.rank(by)) {
    return false;
  }
  return fit.attempt->yielding || by.share.priority.level > fit.run->share.priority.level ||
         (!planted("lease-never-expires") && state.is_due(end_of_slice(fit, state.options.lease)));
}

/// Preempts at most one of `victims` for each of the run's waiting tasks, and removes it from them.
void preempt_for(ClusterState& state, const Run& run, std::vector<RunningFit>& victims) {
  const std::vector<NodeId> usable = usable_nodes(state, run);
  for (const auto& [key, task] : run.tasks.waiting()) {
    const std::vector<NodeId> nodes = task->budget.preferred(usable);
    const auto victim = std::ranges::find_if(victims, [&](const RunningFit& fit) {
      return std::ranges::binary_search(nodes, fit.attempt->node) &&
             is_preemptible(state, fit, run);
    });
    if (victim != victims.end()) {
      request_yield(state, *victim);
      victims.erase(victim);
    } else if (task->budget.is_untouched()) {
      return;  // This task can use every node, so no later task would find a victim.
    }
  }
}

}  // namespace

void preempt_fits(ClusterState& state) {
  std::vector<RunningFit> fits = running_fits(state);
  for (const RunningFit& fit : fits) {
    if (!fit.run->is_eligible(fit.attempt->node) || is_checkpoint_due(state, fit)) {
      request_yield(state, fit);
    }
  }
  const bool has_reservations = std::ranges::any_of(
      state.runs, [](const auto& entry) { return entry.second.reservations.size() > 0; });
  if (state.runs.size() < 2 || (fits.empty() && !has_reservations)) {
    return;
  }
  // Yields under way are claimed first, then the latest fits of the worst-ranked job.
  std::ranges::sort(fits, std::greater(), [](const RunningFit& fit) {
    return std::tuple(fit.attempt->yielding, fit.rank, fit.task->key(), fit.attempt->id);
  });
  const auto needs_slot = [&](const Run& run) {
    return !run.tasks.waiting().empty() && run.postponed_until.value_or(state.now) <= state.now;
  };
  for (const Run* const run : state.ranked_runs(needs_slot)) {
    preempt_for(state, *run, fits);
    state.wake_at(state.now + kRankingInterval);
  }
}

}  // namespace gradmill::coordinator::sched
