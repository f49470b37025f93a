#include "coordinator/core/scheduler/job_nodes.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace gradmill::coordinator {
namespace {

// Measured costs change with every task; nodes need not.
constexpr std::chrono::seconds kShareAgain{2};

/// Whether the job will have tasks.
bool needs_nodes(const Job& job) { return !job.move && (job.round || job.work->has_more()); }

/// By the time of slots; while nothing was ever measured, in no unit.
std::vector<NodeDemand> demands_of(const std::map<JobNumber, Job*>& running,
                                   double seconds_per_work,
                                   const JobNodes::BusyNodes& busy_for) {
  struct Total {
    double weight = 0;
    double cost = 0;
  };
  std::map<WorkKind, Total> totals;
  std::vector<NodeDemand> demands;
  for (const auto& [number, job] : running) {
    if (needs_nodes(*job)) {
      const double cost_of_row =
          job->seconds_per_row > 0
              ? job->seconds_per_row
              : job->work->work_per_row(*job) * (seconds_per_work > 0 ? seconds_per_work : 1);
      const double cost = cost_of_row * job->work->rows_at_a_time(*job);
      demands.push_back(
          {number, cost, job->priority.weight, job->unfit_nodes.all(), busy_for(*job)});
      if (job->work->kind() == WorkKind::kTraining) {
        demands.back().width = static_cast<double>(job->shard_rows.size());
      }
      Total& total = totals[job->work->kind()];
      total.weight += job->priority.weight;
      total.cost += cost * job->priority.weight;
    }
  }
  // The cost of a round says nothing against that of a row: the two kinds go by weight alone.
  for (NodeDemand& demand : demands) {
    const Total& total = totals.at(running.at(demand.job)->work->kind());
    demand.cost *= total.weight / total.cost;
  }
  return demands;
}

std::vector<NodeSupply> supplies_of(const NodeRegistry& nodes, TimePoint now) {
  std::vector<NodeSupply> supplies;
  for (NodeId id = 0; id < nodes.size(); ++id) {
    const Node& node = nodes.at(id);
    if (node.state == NodeState::kAlive && node.aside_until <= now) {
      supplies.push_back({id, node.slots});
    }
  }
  return supplies;
}

/// Takes the nodes that are in doubt out of `supplies`, but for those that fit a job which has no
/// other.
std::set<NodeId> take_doubtful(std::vector<NodeSupply>& supplies,
                               const NodeRegistry& nodes,
                               const std::map<JobNumber, Job*>& running) {
  std::set<NodeId> doubtful;
  for (const NodeSupply& supply : supplies) {
    if (nodes.at(supply.node).is_in_doubt()) {
      doubtful.insert(supply.node);
    }
  }
  if (doubtful.size() == supplies.size()) {
    return {};
  }
  std::set<NodeId> needed;
  for (auto next = running.begin(); next != running.end() && !doubtful.empty(); ++next) {
    const std::set<NodeId>& unfit = next->second->unfit_nodes.all();
    const auto is_sound_and_fits = [&](const NodeSupply& one) {
      return !doubtful.contains(one.node) && !unfit.contains(one.node);
    };
    if (std::ranges::none_of(supplies, is_sound_and_fits)) {
      std::ranges::set_difference(doubtful, unfit, std::inserter(needed, needed.end()));
    }
  }
  std::erase_if(doubtful, [&](NodeId node) { return needed.contains(node); });
  std::erase_if(supplies, [&](const NodeSupply& one) { return doubtful.contains(one.node); });
  return doubtful;
}

}  // namespace

void JobNodes::set_mode(SchedulingMode mode) {
  mode_ = mode;
  shares_.clear();
  open_.clear();
  shared_among_.clear();
}

bool JobNodes::renew(const std::map<JobNumber, Job*>& running,
                     const NodeRegistry& nodes,
                     double seconds_per_work,
                     const BusyNodes& busy_for,
                     TimePoint now) {
  if (mode_ == SchedulingMode::kGlobal) {
    return false;
  }
  std::vector<std::pair<JobNumber, std::size_t>> jobs;
  for (const auto& [number, job] : running) {
    if (needs_nodes(*job)) {
      jobs.emplace_back(number, job->unfit_nodes.all().size());
    }
  }
  std::vector<NodeSupply> supplies = supplies_of(nodes, now);
  std::set<NodeId> common = take_doubtful(supplies, nodes, running);
  if (jobs == shared_among_ && supplies == shared_out_ && common == common_ && now < share_again_) {
    return false;
  }
  // The nodes of jobs that need none any more are free for `busy_for`.
  const std::size_t gone = std::erase_if(shares_, [&](const auto& own) {
    return !running.contains(own.first) || !needs_nodes(*running.at(own.first));
  });
  NodeShares shares = share_out(demands_of(running, seconds_per_work, busy_for), supplies, shares_);
  shared_among_ = std::move(jobs);
  shared_out_ = std::move(supplies);
  share_again_ = now + kShareAgain;
  const bool is_changed = gone > 0 || shares != shares_;
  shares_ = std::move(shares);
  common_ = std::move(common);
  open_ = shares_;
  for (auto& [job, open] : open_) {
    std::ranges::set_difference(
        common_, running.at(job)->unfit_nodes.all(), std::inserter(open, open.end()));
  }
  return is_changed;
}

const std::set<NodeId>* JobNodes::open_to(const Job& job, std::uint32_t shard) const {
  static const std::set<NodeId> none;
  if (mode_ == SchedulingMode::kGlobal) {
    return nullptr;
  }
  const Round::Task& task = job.round->task(shard);
  if (task.is_suspect() || task.is_often_refused()) {
    return nullptr;
  }
  const auto own = shares_.find(job.number);
  if (own == shares_.end()) {
    return &none;
  }
  // What went wrong at all nodes of the job is tried elsewhere: it may be the nodes.
  const bool is_spoilt = std::all_of(own->second.begin(), own->second.end(), [&](NodeId node) {
    return job.round->too_small().contains(node) || task.diverged_on.contains(node) ||
           job.round->failed_before_at(shard, node);
  });
  return is_spoilt ? nullptr : &open_.at(job.number);
}

bool JobNodes::is_open_to(const Job& job, std::uint32_t shard, NodeId node) const {
  const std::set<NodeId>* const open = open_to(job, shard);
  return open == nullptr || open->contains(node);
}

bool JobNodes::serves(NodeId node, const Job& job) const {
  const auto open = open_.find(job.number);
  return mode_ == SchedulingMode::kGlobal || (open != open_.end() && open->second.contains(node));
}

bool JobNodes::owns(const Job& job, NodeId node) const {
  const auto own = shares_.find(job.number);
  return own != shares_.end() && own->second.contains(node);
}

bool JobNodes::is_unowned(NodeId node) const {
  return std::ranges::none_of(shares_, [&](const auto& own) { return own.second.contains(node); });
}

bool JobNodes::are_rivals(const Job& job, const Job& other) const {
  const auto own = shares_.find(job.number);
  return mode_ == SchedulingMode::kGlobal ||
         (own != shares_.end() && serves(*own->second.begin(), other));
}

bool JobNodes::is_displaced(const Job& job, std::uint32_t shard) const {
  return mode_ == SchedulingMode::kLocal && open_to(job, shard) == nullptr;
}

bool JobNodes::has_displaced(const Job& job) const {
  // What displaced them restricted them, too.
  const std::set<std::uint32_t>& restricted = job.round->restricted();
  return mode_ == SchedulingMode::kLocal &&
         std::any_of(restricted.begin(), restricted.end(), [&](std::uint32_t shard) {
           return is_displaced(job, shard);
         });
}

}  // namespace gradmill::coordinator
