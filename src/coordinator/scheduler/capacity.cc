#include "coordinator/scheduler/capacity.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "coordinator/scheduler/job_lifecycle.h"

namespace gradmill::coordinator::sched {
namespace {

/// Returns whether an attempt of any job, on a node eligible for `run`, satisfies `matches`.
template <class Predicate>
bool any_attempt_on_eligible(const ClusterState& state, const Run& run, const Predicate& matches) {
  return std::ranges::any_of(run.eligible, [&](NodeId node) {
    return std::ranges::any_of(state.nodes.at(node).attempts,
                               [&](const auto& entry) { return matches(entry.second); });
  });
}

bool is_work_accepted(const ClusterState& state, const Run& run) {
  const auto is_confirmed = [](const auto& entry) {
    return std::ranges::any_of(entry.second->attempts, &LiveAttempt::confirmed);
  };
  return std::ranges::any_of(run.tasks.in_flight(), is_confirmed) ||
         any_attempt_on_eligible(
             state, run, [](const Attempt& attempt) { return attempt.running; });
}

bool has_timed_out(ClusterState& state, Run& run) {
  if (!run.stalled_since && run.tasks.waiting().empty()) {
    return false;
  }
  if (run.tasks.empty() || is_work_accepted(state, run)) {
    run.stalled_since.reset();
    return false;
  }
  // Short tasks finish without ever being reported as running.
  TimePoint since = run.stalled_since.value_or(state.now);
  for (const NodeId node : run.eligible) {
    since = std::max(since, state.nodes.at(node).last_result_at.value_or(since));
  }
  run.stalled_since = since;
  const TimePoint deadline = deadline_after(since, state.options.capacity_timeout);
  // An attempt that started in time may still be uploading its inputs.
  return !state.provisioning.expects_nodes && state.is_due(deadline) &&
         !any_attempt_on_eligible(
             state, run, [&](const Attempt& attempt) { return attempt.started_at <= deadline; });
}

std::string describe_timeout(Duration timeout) {
  const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(timeout).count();
  return ms % 1000 == 0 ? fmt::format("{} s", ms / 1000) : fmt::format("{} ms", ms);
}

std::string describe_obstacle(const Run& run, const Member& node) {
  if (node.state != NodeState::kAlive) {
    return node.state_reason;
  }
  if (run.too_small.contains(node.id)) {
    return "has too little memory: " + run.too_small.at(node.id);
  }
  if (run.lacks_runtime(node)) {
    return describe_missing_runtime(run, node);
  }
  if (!run.is_eligible(node.id)) {
    return run.job->options.nodes.empty() ? "is assigned to another job" : "is excluded by --node";
  }
  std::vector<std::string> causes;
  const auto tally = run.job->tallies.find(node.address.text());
  if (tally != run.job->tallies.end() && tally->second.refused > 0) {
    const std::uint64_t refused = tally->second.refused;
    causes.push_back(fmt::format(
        "refused {} task attempt{} (simulated load)", refused, refused == 1 ? "" : "s"));
  }
  const Backoff::Rejection* const rejection = run.backoff.find(node.id);
  if (!node.last_fault.empty()) {
    causes.push_back(node.last_fault);
  } else if (rejection != nullptr && rejection->status == AttemptStatus::kBusy) {
    causes.emplace_back("was at capacity");
  }
  return causes.empty() ? "accepted no task" : fmt::to_string(fmt::join(causes, ", "));
}

}  // namespace

void enforce_capacity_timeout(ClusterState& state) {
  state.for_each_run([&](Run& run) {
    if (has_timed_out(state, run)) {
      fail_job(state,
               *run.job,
               {"no_capacity",
                fmt::format("no node accepted a task for {}: {}",
                            describe_timeout(state.options.capacity_timeout),
                            describe_capacity(state, run))});
    }
  });
}

void discount_provisioning_time(ClusterState& state, Duration elapsed) {
  if (state.provisioning.expects_nodes) {
    state.for_each_run([&](Run& run) {
      if (run.stalled_since) {
        *run.stalled_since += elapsed;
      }
    });
  }
}

std::string describe_missing_runtime(const Run& run, const Node& node) {
  if (const std::string* const needed = run.job->definition.specification->finetune_runtime()) {
    return node.hello.finetune_runtime.empty()
               ? fmt::format("cannot train image networks (run {} and restart it)",
                             kInstallFinetune)
               : fmt::format("has another CPU type or runtime version ({}) than the job ({})",
                             node.hello.finetune_runtime,
                             *needed);
  }
  if (!node.hello.runtime.empty()) {
    return "has another CPU type or runtime version than the job's embeddings";
  }
  return fmt::format("cannot run pretrained models (run {} and restart it)", kInstallPretrained);
}

std::string describe_capacity(const ClusterState& state, const Run& run) {
  const std::string& notice = state.provisioning.notice;
  std::vector<std::string> causes;
  if (!notice.empty()) {
    causes.push_back(notice);
  }
  for (const Member* const node : state.nodes.members()) {
    // The nodes that the autoscaler has released would bury its notice.
    if (!node->foreign && (notice.empty() || node->state != NodeState::kLeft)) {
      causes.push_back(fmt::format("{} {}", node->address.text(), describe_obstacle(run, *node)));
    }
  }
  return causes.empty() ? "there are no nodes" : fmt::to_string(fmt::join(causes, "; "));
}

}  // namespace gradmill::coordinator::sched
