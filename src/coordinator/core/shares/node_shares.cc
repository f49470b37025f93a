#include "coordinator/core/shares/node_shares.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <optional>
#include <tuple>
#include <utility>
#include <vector>

#include "base/check.h"
#include "coordinator/core/planted.h"

namespace gradmill::coordinator {
namespace {

double demand_of(const NodeDemand& job) { return job.cost * job.weight; }

/// Jobs and the nodes that work for them: one job, or one node.
struct Pool {
  std::vector<const NodeDemand*> jobs{};  ///< Into one array, and in its order.
  std::vector<NodeSupply> nodes{};

  [[nodiscard]] bool can_spare_node() const { return nodes.size() > (jobs.empty() ? 0U : 1U); }
  [[nodiscard]] bool can_spare_job() const { return jobs.size() > (nodes.empty() ? 0U : 1U); }
};

Pool with(Pool pool, const NodeSupply& node) {
  pool.nodes.push_back(node);
  return pool;
}

Pool without(Pool pool, const NodeSupply& node) {
  std::erase(pool.nodes, node);
  return pool;
}

Pool with(Pool pool, const NodeDemand* job) {
  pool.jobs.insert(std::ranges::lower_bound(pool.jobs, job), job);
  return pool;
}

Pool without(Pool pool, const NodeDemand* job) {
  std::erase(pool.jobs, job);
  return pool;
}

/// What is wrong with some pools. Each part counts for more than all after it.
struct Cost {
  /// Jobs without a node; jobs on a node beside a first one; nodes without a job; jobs whose nodes
  /// are all busy.
  std::array<std::ptrdiff_t, 4> faults{};
  double strain = 0;       ///< The sum over the jobs of demand squared over slots.
  double spare_slots = 0;  ///< Beyond all widths, squared, so that they are spread.

  /// Adds so many times the other.
  void add(const Cost& other, int times) {
    for (std::size_t n = 0; n < faults.size(); ++n) {
      faults[n] += times * other.faults[n];
    }
    strain += times * other.strain;
    spare_slots += times * other.spare_slots;
  }
  friend bool operator<(const Cost& one, const Cost& two) {
    return std::tie(one.faults, one.strain, one.spare_slots) <
           std::tie(two.faults, two.strain, two.spare_slots);
  }
};

Cost cost_of(const Pool& pool) {
  const std::ptrdiff_t jobs = std::ssize(pool.jobs);
  const auto is_stuck = [&](const NodeDemand* job) {
    return std::ranges::all_of(pool.nodes,
                               [&](const NodeSupply& one) { return job->busy.contains(one.node); });
  };
  Cost cost;
  if (jobs == 0) {
    cost.faults = {0, 0, std::ssize(pool.nodes), 0};
  } else if (!pool.nodes.empty()) {
    cost.faults = {0, jobs - 1, 0, std::ranges::count_if(pool.jobs, is_stuck)};
  } else if (!planted("cheap-job-starves")) {
    cost.faults = {jobs, 0, 0, 0};
  }
  double slots = pool.nodes.empty() ? 0.5 : 0;  // So the costliest job is the first to get a node.
  for (const NodeSupply& node : pool.nodes) {
    slots += node.slots;
  }
  double demand = 0;
  for (const NodeDemand* const job : pool.jobs) {
    demand += demand_of(*job);
  }
  // Those who reach their widths first come first, and leave the rest of the slots to the others.
  for (const NodeDemand* const job : pool.jobs) {
    if (demand_of(*job) * slots <= job->width * demand || slots <= job->width) {
      cost.strain += demand * demand / slots;
      return cost;
    }
    cost.strain += demand_of(*job) * demand_of(*job) / job->width;
    demand -= demand_of(*job);
    slots -= job->width;
  }
  cost.spare_slots = slots * slots;
  return cost;
}

/// Of each size the nodes of `from` that fit all of `jobs`: one for each way of being busy or not,
/// for these jobs and for those of `from`.
std::vector<NodeSupply> choice_of(const Pool& from, std::span<const NodeDemand* const> jobs) {
  const auto is_among = [](const NodeSupply& node,
                           const std::set<NodeId> NodeDemand::*nodes,
                           std::span<const NodeDemand* const> of_jobs) {
    return std::ranges::any_of(
        of_jobs, [&](const NodeDemand* job) { return (job->*nodes).contains(node.node); });
  };
  const auto kind_of = [&](const NodeSupply& node) {
    return std::tuple(node.slots,
                      is_among(node, &NodeDemand::busy, jobs),
                      is_among(node, &NodeDemand::busy, from.jobs));
  };
  std::vector<NodeSupply> choice;
  for (auto node = from.nodes.rbegin(); node != from.nodes.rend(); ++node) {
    if (!is_among(*node, &NodeDemand::unfit, jobs) &&
        std::ranges::find(choice, kind_of(*node), kind_of) == choice.end()) {
      choice.push_back(*node);
    }
  }
  return choice;
}

/// What two pools become.
struct Outcome {
  Pool giver;
  Pool taker;
  Pool third;  ///< A job that has left the taker, with a node of the giver; or empty.
};

/// `giver` may give `taker` a node, or a job, or in exchange for a node one that is larger or may
/// be less busy.
std::vector<Outcome> outcomes_of(const Pool& giver, const Pool& taker) {
  std::vector<Outcome> outcomes;
  // Of equal jobs the older ones stay, where their data are.
  for (auto job = taker.jobs.rbegin(); job != taker.jobs.rend() && giver.can_spare_node(); ++job) {
    for (const NodeSupply& node : choice_of(giver, {&*job, 1})) {
      if (taker.jobs.size() == 1) {
        outcomes.push_back({without(giver, node), with(taker, node), {}});
      } else {
        outcomes.push_back({without(giver, node), without(taker, *job), {{*job}, {node}}});
      }
    }
  }
  if (taker.jobs.empty() || taker.nodes.empty()) {
    return outcomes;
  }
  for (const NodeDemand* const job : giver.jobs) {
    if (giver.can_spare_job() && taker.nodes.size() == 1 &&
        !job->unfit.contains(taker.nodes.front().node)) {
      outcomes.push_back({without(giver, job), with(taker, job), {}});
    }
  }
  const bool may_be_stuck =
      std::ranges::any_of(taker.jobs, [](const NodeDemand* job) { return !job->busy.empty(); });
  for (const NodeSupply& given : choice_of(giver, taker.jobs)) {
    for (const NodeSupply& taken : choice_of(taker, giver.jobs)) {
      if (given.slots > taken.slots || may_be_stuck) {
        outcomes.push_back(
            {with(without(giver, given), taken), with(without(taker, taken), given), {}});
      }
    }
  }
  return outcomes;
}

/// How many times the strain that it adds a change must take away, so that nodes do not go to and
/// fro as costs vary. Equal jobs that are two nodes apart gain over 1 + 4 / nodes times by a move,
/// and equal nodes that are two jobs apart 1 + 2 / (jobs - 1) times: those moves must still be
/// made.
double hysteresis_of(const Pool& one, const Pool& two) {
  const auto nodes = static_cast<double>(one.nodes.size() + two.nodes.size());
  const auto jobs = static_cast<double>(one.jobs.size() + two.jobs.size());
  return 1 + 3 / std::max(nodes, 2 * (jobs - 1));
}

/// A local search: changes two pools at a time, while that lowers the cost.
class Search {
 public:
  explicit Search(std::vector<Pool> pools) : pools_(std::move(pools)) {}

  [[nodiscard]] std::vector<Pool> run() && {
    // Each of these needs a change, which is found without a look at all pairs.
    for (std::size_t pool = 0; pool < pools_.size(); ++pool) {
      if (pools_[pool].jobs.empty() != pools_[pool].nodes.empty()) {
        look_at(pool, 0);
        make_best();
      }
    }
    while (look_at_all()) {
      // Who gains by one change mostly gains by the next one, too.
      while (best_) {
        const std::size_t taker = best_->taker;
        make_best();
        look_at(taker, 0);
      }
    }
    return std::move(pools_);
  }

 private:
  struct Change {
    std::size_t giver = 0;
    std::size_t taker = 0;
    Outcome outcome;
    Cost added;
  };

  /// Whether any change is worth making.
  bool look_at_all() {
    std::erase_if(pools_, [](const Pool& one) { return one.jobs.empty() && one.nodes.empty(); });
    for (std::size_t pool = 0; pool < pools_.size(); ++pool) {
      look_at(pool, pool + 1);
    }
    return best_.has_value();
  }

  /// At the changes between the pool and those from `first` on.
  void look_at(std::size_t pool, std::size_t first) {
    for (std::size_t other = first; other < pools_.size(); ++other) {
      if (other == pool) {
        continue;
      }
      for (const auto& [giver, taker] : {std::pair(pool, other), std::pair(other, pool)}) {
        for (Outcome& outcome : outcomes_of(pools_[giver], pools_[taker])) {
          weigh(giver, taker, std::move(outcome));
        }
      }
    }
  }

  void weigh(std::size_t giver, std::size_t taker, Outcome outcome) {
    Cost added = cost_of(outcome.giver);
    added.add(cost_of(pools_[giver]), -1);
    Cost to_taker = cost_of(outcome.taker);
    to_taker.add(cost_of(outcome.third), 1);
    to_taker.add(cost_of(pools_[taker]), -1);
    const double gain = -std::min(added.strain, to_taker.strain);
    const double loss = std::max({added.strain, to_taker.strain, 0.0});
    added.add(to_taker, 1);
    const bool is_worth = added.faults == Cost().faults
                              ? gain > loss * hysteresis_of(pools_[giver], pools_[taker])
                              : added < Cost();
    if (is_worth && (!best_ || added < best_->added)) {
      best_ = {giver, taker, std::move(outcome), added};
    }
  }

  void make_best() {
    if (std::optional<Change> change = std::exchange(best_, std::nullopt)) {
      pools_[change->giver] = std::move(change->outcome.giver);
      pools_[change->taker] = std::move(change->outcome.taker);
      if (!change->outcome.third.jobs.empty()) {
        pools_.push_back(std::move(change->outcome.third));
      }
    }
  }

  std::vector<Pool> pools_;
  std::optional<Change> best_;  // of those that were looked at since the last one was made
};

/// A pool for each node that no job can keep, the largest first, and then the pools of the jobs.
std::vector<Pool> pools_as_before(std::span<const NodeDemand> jobs,
                                  std::map<NodeId, NodeSupply> free,
                                  const NodeShares& before) {
  std::vector<Pool> kept;
  for (const NodeDemand& job : jobs) {
    Pool own{.jobs = {&job}};
    auto shared = kept.end();
    const auto known = before.find(job.job);
    for (const NodeId node : known == before.end() ? std::set<NodeId>() : known->second) {
      if (job.unfit.contains(node)) {
        continue;
      }
      if (const auto taken = free.extract(node)) {
        own.nodes.push_back(taken.mapped());
      } else {
        shared = std::ranges::find_if(kept, [&](const Pool& one) {
          return one.nodes.size() == 1 && one.nodes.front().node == node;
        });
      }
    }
    if (own.nodes.empty() && shared != kept.end()) {
      shared->jobs.push_back(&job);
    } else {
      kept.push_back(std::move(own));
    }
  }
  std::ranges::stable_sort(kept, {}, [](const Pool& one) { return -demand_of(*one.jobs.front()); });
  std::vector<Pool> pools;
  pools.reserve(free.size() + kept.size());
  for (const auto& [id, node] : free) {
    pools.push_back({.nodes = {node}});
  }
  std::ranges::stable_sort(
      pools, std::greater(), [](const Pool& one) { return one.nodes.front().slots; });
  pools.insert(pools.end(), kept.begin(), kept.end());
  return pools;
}

}  // namespace

NodeShares share_out(std::span<const NodeDemand> jobs,
                     std::span<const NodeSupply> nodes,
                     const NodeShares& before) {
  std::map<NodeId, NodeSupply> supplies;
  for (const NodeSupply& node : nodes) {
    supplies[node.node] = {node.node, std::max(1U, node.slots)};
  }
  GRADMILL_CHECK(supplies.size() == nodes.size());
  std::vector<NodeDemand> demands(jobs.begin(), jobs.end());
  for (NodeDemand& job : demands) {
    GRADMILL_CHECK(demand_of(job) > 0 && job.width > 0);
    if (std::ranges::all_of(nodes,
                            [&](const NodeSupply& one) { return job.unfit.contains(one.node); })) {
      job.unfit.clear();
    }
  }
  std::ranges::stable_sort(
      demands, {}, [](const NodeDemand& job) { return job.width / demand_of(job); });
  NodeShares shares;
  for (const Pool& pool : Search(pools_as_before(demands, std::move(supplies), before)).run()) {
    for (const NodeDemand* const job : pool.jobs) {
      for (const NodeSupply& node : pool.nodes) {
        shares[job->job].insert(node.node);
      }
    }
  }
  return shares;
}

}  // namespace gradmill::coordinator
