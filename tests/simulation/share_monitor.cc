#include "simulation/share_monitor.h"

#include <algorithm>
#include <map>
#include <string>

#include "simulation/violation.h"

namespace gradmill::simulation {
namespace {

using namespace coordinator;

/// Whether nothing has happened to the task that would let it go anywhere.
bool is_untried(const Round::Task& task) {
  return task.failed_on.empty() && task.diverged_on.empty() && task.backoffs == 0 &&
         task.ended_with == 0;
}

bool owns(const Scheduler& scheduler, JobNumber job, NodeId node) {
  const auto own = scheduler.job_nodes().shares().find(job);
  return own != scheduler.job_nodes().shares().end() && own->second.contains(node);
}

void check_queues(const Scheduler& scheduler) {
  for (NodeId id = 0; id < scheduler.nodes().size(); ++id) {
    if (scheduler.jobs().running().size() > 1 && !scheduler.nodes().at(id).queue.empty()) {
      throw Violation("no_queue_beside_rival",
                      "a task waits at node " + std::to_string(id) + " while several jobs run");
    }
  }
}

/// Whether the node is too small for a job that runs.
bool is_unfit_for_some(const Scheduler& scheduler, NodeId node) {
  return std::ranges::any_of(scheduler.jobs().running(), [&](const auto& one) {
    return one.second->unfit_nodes.contains(node);
  });
}

}  // namespace

void ShareMonitor::check_offer(const SendOffer& offer, const Scheduler& scheduler) {
  const TaskId& id = offer.offer.id;
  const Job& job = *scheduler.find(id.job);
  if (scheduler.job_nodes().mode() == SchedulingMode::kLocal && job.round &&
      job.round->number() == id.round && is_untried(job.round->task(id.shard)) &&
      !owns(scheduler, job.number, offer.node) && !scheduler.nodes().at(offer.node).is_in_doubt()) {
    throw Violation("own_nodes",
                    "a task of " + id.job + " goes to node " + std::to_string(offer.node) +
                        ", which is not its own");
  }
}

void ShareMonitor::after_event(const Scheduler& scheduler, TimePoint now) {
  check_queues(scheduler);
  if (scheduler.job_nodes().mode() == SchedulingMode::kGlobal) {
    return;
  }
  std::map<NodeId, std::size_t> jobs_on;
  for (NodeId id = 0; id < scheduler.nodes().size(); ++id) {
    if (scheduler.nodes().at(id).state == NodeState::kAlive &&
        scheduler.nodes().at(id).aside_until <= now) {
      jobs_on[id] = 0;
    }
  }
  for (const auto& [number, nodes] : scheduler.job_nodes().shares()) {
    for (const NodeId node : nodes) {
      if (!jobs_on.contains(node)) {
        throw Violation("own_nodes", "node " + std::to_string(node) + " works for nobody now");
      }
      ++jobs_on[node];
    }
  }
  const std::size_t jobs = scheduler.job_nodes().shares().size();
  for (const auto& [number, job] : scheduler.jobs().running()) {
    const auto own = scheduler.job_nodes().shares().find(number);
    const bool has_none = own == scheduler.job_nodes().shares().end() || own->second.empty();
    if (job->round && has_none && !jobs_on.empty()) {
      throw Violation("job_has_node", job->id + " has no node");
    }
  }
  std::erase_if(jobs_on, [&](const auto& one) {
    return one.second == 0 && scheduler.nodes().at(one.first).is_in_doubt();  // It is open to all.
  });
  for (const auto& [node, count] : jobs_on) {
    const auto is_unfit = [&](const auto& one) { return is_unfit_for_some(scheduler, one.first); };
    const bool is_unused = count == 0 && !is_unfit_for_some(scheduler, node);
    const bool is_shared_needlessly =
        count > 1 && jobs <= jobs_on.size() && std::ranges::none_of(jobs_on, is_unfit);
    if (jobs > 0 && (is_unused || is_shared_needlessly)) {
      throw Violation("node_has_job",
                      "node " + std::to_string(node) + " has " + std::to_string(count) + " jobs");
    }
  }
}

}  // namespace gradmill::simulation
