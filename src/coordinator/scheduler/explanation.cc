#include "coordinator/scheduler/explanation.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "coordinator/scheduler/attempts.h"
#include "coordinator/scheduler/capacity.h"

namespace gradmill::coordinator::sched {
namespace {

constexpr Duration kSlowSave = std::chrono::seconds(1);

struct IdleReason {
  std::string code;
  std::string message;
};

const Run* find_run(const ClusterState& state, const Job& job) {
  const auto found = state.runs.find(job.number);
  return found == state.runs.end() ? nullptr : &found->second;
}

std::uint32_t attempts_on(const Node& node, const Job& job) {
  return static_cast<std::uint32_t>(std::ranges::count_if(
      node.attempts, [&](const auto& entry) { return entry.first.job == job.id; }));
}

std::int64_t ms_until(TimePoint time, TimePoint now) {
  return std::chrono::ceil<std::chrono::milliseconds>(std::max(time, now) - now).count();
}

std::string list_jobs(const std::set<std::string>& ids) {
  return fmt::format("job{} {}", ids.size() == 1 ? "" : "s", fmt::join(ids, ", "));
}

std::string count_tasks(const Job& job, std::uint64_t count) {
  return job.durable.summary.rows > 0 ? fmt::format("{} batch{}", count, count == 1 ? "" : "es")
                                      : fmt::format("{} task{}", count, count == 1 ? "" : "s");
}

std::string blocking_notice(const ClusterState& state, const JobEntry& job, TimePoint now) {
  if (job.command && job.command != JobCommand::kResume) {
    if (job.last_ticket > state.saved_ticket) {
      return "waiting for its state change to be saved";
    }
    std::vector<std::string> nodes;
    for (const TrackedNode* const node : state.nodes.current()) {
      if (attempts_on(*node, job) > 0) {
        nodes.push_back(node->address.text());
      }
    }
    return nodes.empty() ? "waiting for its result to be written"
                         : fmt::format("waiting for {}", fmt::join(nodes, ", "));
  }
  const auto oldest = std::ranges::find(state.unsaved, &job, &UnsavedCommit::job);
  if (oldest != state.unsaved.end() && now - oldest->since > kSlowSave) {
    return "waiting for its last round to be saved";
  }
  const Run* const run = find_run(state, job);
  if (run != nullptr && run->tasks.wants_slots() && run->tasks.attempts() == 0 &&
      usable_nodes(state, *run).empty()) {
    return "waiting, because no node can accept a task: " + describe_capacity(state, *run);
  }
  return "";
}

bool has_mixed_runtimes(const ClusterState& state, const Run& run) {
  return run.job->definition.specification->runs_backbone() &&
         std::ranges::any_of(run.eligible, [&](NodeId node) {
           return state.nodes.at(node).hello.runtime !=
                  state.nodes.at(run.eligible.front()).hello.runtime;
         });
}

IdleReason why_ineligible(const ClusterState& state, const Run& run, const TrackedNode& node) {
  if (run.too_small.contains(node.id)) {
    return {"refused", "it has too little memory: " + run.too_small.at(node.id)};
  }
  if (run.job->lacks_runtime(node)) {
    return {"filtered", "it " + describe_missing_runtime(run, node)};
  }
  if (!run.job->options.nodes.empty()) {
    return {"filtered",
            fmt::format("the job is restricted to {} (--node)",
                        fmt::join(run.job->options.nodes, ", "))};
  }
  std::set<std::string> owners;
  for (const auto& [number, nodes] : state.partition) {
    if (std::ranges::binary_search(nodes, node.id)) {
      owners.insert(state.jobs.at(number).id);
    }
  }
  return {"other_jobs_node",
          fmt::format("it is assigned to {} (local scheduling)", list_jobs(owners))};
}

IdleReason why_full(const ClusterState& state, const Run& run, const TrackedNode& node) {
  std::set<std::string> holders;
  if (node.idle_slots() == 0) {
    for (const auto& [id, attempt] : node.attempts) {
      holders.insert(id.job);
    }
    return {
        "slots_taken",
        fmt::format(
            "its {} used by {}", node.slots() == 1 ? "slot is" : "slots are", list_jobs(holders))};
  }
  for (const auto& [number, other] : state.runs) {
    if (&other != &run && other.reservations.on(node.id) > 0) {
      holders.insert(other.job->id);
    }
  }
  return {"slots_taken", "its free slots are reserved for the next round of " + list_jobs(holders)};
}

IdleReason why_not_placed(const ClusterState& state,
                          const Run& run,
                          const TrackedNode& node,
                          TimePoint now) {
  if (!node.breaker_admits(now)) {
    const std::string period =
        now < node.open_until ? fmt::format("for another {} ms", ms_until(node.open_until, now))
                              : "during a probe";
    return {"set_aside", fmt::format("excluded {} after a failure: {}", period, node.last_fault)};
  }
  if (run.tasks.waiting().empty()) {
    return {"nothing_waits", "no pending tasks: all are finished or assigned to other nodes"};
  }
  if (const Backoff::Rejection* const rejection = run.backoff.find(node.id)) {
    const std::string retry =
        fmt::format("; retrying in {} ms", ms_until(run.backoff.retry_at(), now));
    return rejection->status == AttemptStatus::kRefused
               ? IdleReason{"refused", "it refused the pending tasks (simulated load)" + retry}
               : IdleReason{"no_room", "it was at capacity" + retry};
  }
  if (available_slots(state, run, node) == 0) {
    return why_full(state, run, node);
  }
  if (run.postponed_until) {
    return {"policy",
            fmt::format("the policy {} is holding the pending tasks for nodes that are expected to "
                        "finish sooner",
                        state.policy->name())};
  }
  if (run.tasks.waiting().begin()->second->budget.diverged_on == node.id) {
    return {"diverged", "the pending tasks diverged on this node"};
  }
  return {"set_aside", "the pending tasks have already failed on it; another node is preferred"};
}

IdleReason why_idle(const ClusterState& state,
                    const JobEntry& job,
                    const TrackedNode& node,
                    TimePoint now) {
  if (node.state != NodeState::kAlive) {
    return {std::string(name_of(node.state)), node.state_reason};
  }
  if (!job.is_admitted()) {
    const std::size_t ahead = state.jobs.ahead_of(job);
    const std::string position =
        ahead > 0 ? fmt::format(", with {} ahead of it in the queue", ahead) : "";
    return {"not_running", fmt::format("the job is {}{}", name_of(job.state), position)};
  }
  const Run* const run = find_run(state, job);
  if (run == nullptr) {
    return {"nothing_waits", "the job is waiting for its progress to be saved"};
  }
  return run->is_eligible(node.id) ? why_not_placed(state, *run, node, now)
                                   : why_ineligible(state, *run, node);
}

NodeExplanation explain_member(const ClusterState& state,
                               const JobEntry& job,
                               const TrackedNode& node,
                               const NodeTally& tally,
                               TimePoint now) {
  NodeExplanation result;
  result.node = node.address.text();
  result.attempts = attempts_on(node, job);
  result.tasks = tally.tasks;
  if (const Run* const run = find_run(state, job)) {
    result.recent_share = node.recent_usage.share(job.number);
    if (run->tasks.queues().contains(node.id)) {
      result.queued = static_cast<std::uint32_t>(run->tasks.queues().at(node.id).tasks.size());
    }
  }
  if (result.attempts == 0) {
    IdleReason reason = why_idle(state, job, node, now);
    result.reason = std::move(reason.code);
    result.message = std::move(reason.message);
    return result;
  }
  result.message = fmt::format("has {} running, {} queued and {} done",
                               count_tasks(job, result.attempts),
                               result.queued,
                               result.tasks);
  if (result.recent_share) {
    result.message += fmt::format("; {:.0f} % of its recent time", 100 * *result.recent_share);
  }
  return result;
}

}  // namespace

JobActivity describe_activity(const ClusterState& state, const JobEntry& job, TimePoint now) {
  JobActivity activity;
  activity.ahead = state.jobs.ahead_of(job);
  activity.notice = blocking_notice(state, job, now);
  const Run* const run = find_run(state, job);
  if (run != nullptr) {
    activity.progress = run->kind->progress();
    activity.waits_for_nodes = run->waits_for_nodes();
    activity.waiting = run->tasks.waiting().size();
    if (activity.notice.empty() && has_mixed_runtimes(state, *run)) {
      activity.notice =
          "the nodes have mixed runtimes (CPU types or library versions), so the output is not "
          "bit-reproducible; select matching nodes with --node";
    }
  }
  for (const auto& [fit, update] : job.fits) {
    std::string node;
    if (run != nullptr && update.task && run->tasks.in_flight().contains(*update.task)) {
      const ScheduledTask& task = *run->tasks.in_flight().at(*update.task);
      node = state.nodes.at(task.attempts.front().node).address.text();
    }
    activity.fits.push_back({fit, std::move(node), update.progress});
  }
  return activity;
}

std::vector<NodeExplanation> explain_nodes(const ClusterState& state,
                                           const JobEntry& job,
                                           TimePoint now) {
  const NodeTallies tallies = state.nodes.merge_tallies(job.tallies);
  std::vector<NodeExplanation> nodes;
  if (has_ended(job.state)) {
    for (const auto& [address, tally] : tallies) {
      NodeExplanation& node = nodes.emplace_back();
      node.node = address;
      node.tasks = tally.tasks;
      node.reason = tally.tasks > 0 ? "" : "ended";
      node.message = tally.tasks > 0 ? "completed " + count_tasks(job, tally.tasks)
                                     : "contributed no result before the job ended";
    }
    return nodes;
  }
  for (const TrackedNode* const node : state.nodes.current()) {
    const auto tally = tallies.find(node->address.text());
    if (!node->foreign && tally != tallies.end()) {
      nodes.push_back(explain_member(state, job, *node, tally->second, now));
    }
  }
  return nodes;
}

}  // namespace gradmill::coordinator::sched
