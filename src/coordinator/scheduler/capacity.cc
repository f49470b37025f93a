#include "coordinator/scheduler/capacity.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "coordinator/scheduler/job_lifecycle.h"
#include "job/planted.h"

namespace gradmill::coordinator::sched {
namespace {

constexpr Duration kDefaultCapacityTimeout = std::chrono::seconds(60);
/// After a coordinator's start, every job waits briefly for the first heartbeats.
constexpr Duration kWaitLogDelay = std::chrono::seconds(1);

Duration capacity_timeout_of(const ClusterState& state) {
  return state.options.capacity_timeout.value_or(kDefaultCapacityTimeout);
}

bool is_timeout_paused(const ClusterState& state, const Run& run) {
  if (state.provisioning.expects_nodes) {
    return true;
  }
  if (state.options.capacity_timeout || state.provisioning.is_failing() ||
      planted("outage-fails-jobs")) {
    return false;
  }
  // A node that is too small has refused the job, although it is no longer eligible.
  return run.eligible.empty() && std::ranges::none_of(run.too_small, [&](const auto& entry) {
           return state.nodes.at(entry.first).state == NodeState::kAlive;
         });
}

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
  const TimePoint deadline = deadline_after(since, capacity_timeout_of(state));
  // An attempt that started in time may still be uploading its inputs.
  return !is_timeout_paused(state, run) && state.is_due(deadline) &&
         !any_attempt_on_eligible(
             state, run, [&](const Attempt& attempt) { return attempt.started_at <= deadline; });
}

std::string describe_timeout(Duration timeout) {
  const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(timeout).count();
  return ms % 1000 == 0 ? fmt::format("{} s", ms / 1000) : fmt::format("{} ms", ms);
}

std::string describe_obstacle(const Run& run, const TrackedNode& node) {
  if (node.state != NodeState::kAlive) {
    return node.state_reason;
  }
  if (run.too_small.contains(node.id)) {
    return "has too little memory: " + run.too_small.at(node.id);
  }
  if (run.job->lacks_runtime(node)) {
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
                            describe_timeout(capacity_timeout_of(state)),
                            describe_capacity(state, run))});
    }
  });
}

void discount_waiting_time(ClusterState& state, Duration elapsed) {
  state.for_each_run([&](Run& run) {
    if (run.stalled_since && is_timeout_paused(state, run)) {
      *run.stalled_since += elapsed;
    }
  });
}

void report_waiting_jobs(ClusterState& state) {
  state.for_each_run([&](Run& run) {
    if (const bool waits = run.waits_for_nodes(); waits != run.log_wait_at.has_value()) {
      run.log_wait_at = waits ? std::optional(state.now + kWaitLogDelay) : std::nullopt;
      ++run.job->revision;
    }
    if (run.log_wait_at && state.is_due(*run.log_wait_at)) {
      run.log_wait_at = kNever;
      state.outbox.log(run.job->id,
                       {.warning = true,
                        .event = "waiting_for_nodes",
                        .message = describe_capacity(state, run)});
    }
  });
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
  for (const std::string& name : run.job->options.nodes) {
    if (std::ranges::none_of(state.nodes.current(), [&](const TrackedNode* node) {
          return allows_node({name}, node->hello.name, node->address);
        })) {
      causes.push_back("no node is named " + name);
    }
  }
  for (const TrackedNode* const node : state.nodes.current()) {
    // The nodes that the autoscaler has released would bury its notice.
    if (!node->foreign && (notice.empty() || node->state != NodeState::kLeft)) {
      causes.push_back(fmt::format("{}{} {}",
                                   node->hello.name.empty() ? "" : node->hello.name + " at ",
                                   node->address.text(),
                                   describe_obstacle(run, *node)));
    }
  }
  return causes.empty() ? "there are no nodes; start a compute node"
                        : fmt::to_string(fmt::join(causes, "; "));
}

}  // namespace gradmill::coordinator::sched
