#include "coordinator/scheduler/node_filters.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <map>
#include <vector>

#include "job/planted.h"

namespace gradmill::coordinator::sched {
namespace {

constexpr Duration kRepartitionInterval = std::chrono::seconds(2);

/// Returns the weights of the jobs without `--node`. Those of jobs that count rows are scaled by
/// their relative cost per row, which evens out their query rates.
std::map<JobNumber, double> node_demands(const ClusterState& state) {
  std::map<JobNumber, double> demands;
  std::map<JobNumber, double> costs;
  double total_cost = 0;
  for (const auto& [number, run] : state.runs) {
    if (run.job->options.nodes.empty()) {
      demands[number] = run.share.priority.weight;
      if (const double cost = run.speed.seconds_per_row(); run.share.counts_rows() && cost > 0) {
        costs[number] = cost;
        total_cost += cost;
      }
    }
  }
  for (const auto& [number, cost] : costs) {
    demands[number] *= cost * static_cast<double>(costs.size()) / total_cost;
  }
  return demands;
}

std::vector<NodeId> filter_nodes(const ClusterState& state,
                                 const Run& run,
                                 std::vector<NodeId> nodes) {
  std::erase_if(nodes, [&](NodeId id) {
    const TrackedNode& node = state.nodes.at(id);
    const bool allowed = allows_node(run.job->options.nodes, node.hello.name, node.address) ||
                         planted("node-filter-ignored");
    return !allowed || run.job->lacks_runtime(node) || run.too_small.contains(id);
  });
  return nodes;
}

std::vector<NodeId> eligible_nodes(const ClusterState& state,
                                   const Run& run,
                                   const std::vector<NodeId>& live) {
  if (const auto part = state.partition.find(run.job->number);
      part != state.partition.end() && run.partial_results.empty()) {
    // A job or an item must not fail just because it was assigned nodes that do not work.
    std::vector<NodeId> assigned = filter_nodes(state, run, part->second);
    if (std::ranges::any_of(
            assigned, [&](NodeId node) { return state.nodes.at(node).consecutive_faults < 2; })) {
      return assigned;
    }
  }
  return filter_nodes(state, run, live);
}

}  // namespace

void update_eligible_nodes(ClusterState& state) {
  if (!state.nodes.take_changed() && !state.is_due(state.filters_expire_at)) {
    return;
  }
  std::vector<NodeId> live;
  state.live_slots = 0;
  for (const TrackedNode* const node : state.nodes.current()) {
    if (node->state == NodeState::kAlive) {
      live.push_back(node->id);
      state.live_slots += node->slots();
    }
  }
  state.partition = state.options.scheduling == SchedulingMode::kLocal
                        ? partition_nodes(live, node_demands(state), state.partition)
                        : Partition();
  for (auto& [number, run] : state.runs) {
    run.eligible = eligible_nodes(state, run, live);
    if (!live.empty() && live.back() >= run.node_speeds.size()) {
      run.node_speeds.resize(std::size_t{live.back()} + 1);
    }
  }
  state.filters_expire_at = state.partition.size() > 1 ? state.now + kRepartitionInterval : kNever;
  state.wake_at(state.filters_expire_at);
}

}  // namespace gradmill::coordinator::sched
