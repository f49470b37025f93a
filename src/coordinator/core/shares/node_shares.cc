#include "coordinator/core/shares/node_shares.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <optional>
#include <tuple>
#include <utility>
#include <vector>

#include "base/check.h"
#include "coordinator/core/planted.h"

namespace gradmill::coordinator {
namespace {

// How much a change must gain, in nodes, so that nodes do not go to and fro as costs vary.
constexpr double kHysteresis = 0.5;

using Slots = std::map<NodeId, std::uint32_t>;

double demand_of(const NodeDemand& job) { return job.cost * job.weight; }

/// At least as many nodes as jobs: each node has one job.
class Split {
 public:
  Split(std::span<const NodeDemand> jobs, const Slots& slots) : slots_(slots) {
    for (const NodeDemand& job : jobs) {
      holders_.push_back(
          {.job = job.job, .demand = demand_of(job), .width = job.width, .wishes = &job});
    }
    set_quotas();
  }

  [[nodiscard]] NodeShares settle(const NodeShares& before) {
    give_as_before(before);
    while (!free_.empty()) {
      const NodeId largest = *std::ranges::max_element(free_, [this](NodeId a, NodeId b) {
        return slots_.at(a) != slots_.at(b) ? slots_.at(a) < slots_.at(b) : a > b;
      });
      give(*neediest_for(largest), largest);
    }
    while (move_one() || exchange_one()) {
    }
    for (Holder& holder : holders_) {
      while (holder.held > holder.width && give_spare_slots(holder)) {
      }
    }
    for (Holder& holder : holders_) {
      if (!holder.nodes.empty() && !holder.fits(*holder.nodes.begin())) {
        trade_first_node(holder);
      }
    }
    house_misfits();
    NodeShares shares;
    for (const Holder& holder : holders_) {
      shares[holder.job] = holder.nodes;
    }
    return shares;
  }

 private:
  struct Holder {
    JobNumber job = 0;
    double demand = 0;
    // In slots.
    double width = 0;
    double quota = 0;
    double held = 0;
    std::set<NodeId> nodes{};
    const NodeDemand* wishes = nullptr;

    [[nodiscard]] double lack() const { return quota - held; }
    [[nodiscard]] bool fits(NodeId node) const {
      return !wishes->unfit.contains(node) && !wishes->busy.contains(node);
    }
    /// Whoever has no node comes first.
    [[nodiscard]] std::pair<bool, double> need() const { return {nodes.empty(), lack()}; }
  };

  /// By demand; but each job has a right to the smallest node, and to no more than it can use.
  void set_quotas() {
    double slots_left = 0;
    double least = std::numeric_limits<double>::max();
    for (const auto& [node, slots] : slots_) {
      slots_left += slots;
      least = std::min(least, static_cast<double>(slots));
    }
    const auto bounded = [&](const Holder& one) {
      return std::max(least, std::min(one.quota, one.width));
    };
    std::vector<Holder*> open;
    for (Holder& holder : holders_) {
      open.push_back(&holder);
    }
    for (bool again = true; again && !open.empty();) {
      double demand = 0;
      for (const Holder* const holder : open) {
        demand += holder->demand;
      }
      for (Holder* const holder : open) {
        holder->quota = slots_left * holder->demand / demand;
      }
      // Whichever bound moves more slots is sure to hold in the end.
      double surplus = 0;
      for (const Holder* const holder : open) {
        surplus += holder->quota - bounded(*holder);
      }
      const auto fixed = std::partition(open.begin(), open.end(), [&](const Holder* one) {
        return surplus > 0 ? one->quota <= bounded(*one) : one->quota >= bounded(*one);
      });
      again = fixed != open.end();
      for (auto one = fixed; one != open.end(); ++one) {
        (*one)->quota = bounded(**one);
        slots_left -= (*one)->quota;
      }
      open.erase(fixed, open.end());
    }
  }

  void give_as_before(const NodeShares& before) {
    for (const auto& [node, slots] : slots_) {
      free_.insert(free_.end(), node);
    }
    for (Holder& holder : holders_) {
      const auto known = before.find(holder.job);
      if (known == before.end()) {
        continue;
      }
      for (const NodeId node : known->second) {
        if (free_.contains(node) && holder.fits(node)) {
          give(holder, node);
        }
      }
    }
  }

  void give(Holder& holder, NodeId node) {
    free_.erase(node);
    holder.nodes.insert(node);
    holder.held += slots_.at(node);
  }

  [[nodiscard]] Holder* neediest() {
    return &*std::ranges::max_element(holders_, {}, &Holder::need);
  }

  [[nodiscard]] Holder* neediest_for(NodeId node) {
    return &*std::ranges::max_element(
        holders_, {}, [&](const Holder& one) { return std::pair(one.fits(node), one.need()); });
  }

  /// Of those that can spare a node.
  [[nodiscard]] Holder* richest() {
    Holder* best = nullptr;
    for (Holder& holder : holders_) {
      if (holder.nodes.size() > 1 && (best == nullptr || holder.lack() < best->lack())) {
        best = &holder;
      }
    }
    return best;
  }

  /// The node whose move from `rich` makes the two most alike, if one gains enough.
  [[nodiscard]] std::optional<NodeId> worth_moving(const Holder& rich, const Holder& needy) const {
    const double gap = needy.lack() - rich.lack();
    std::optional<NodeId> best;
    std::pair<bool, double> least = {true, std::numeric_limits<double>::max()};
    for (const NodeId node : rich.nodes) {
      const double slots = slots_.at(node);
      const std::pair miss = {!needy.fits(node), std::abs(gap / 2 - slots)};
      const bool is_worth = (needy.nodes.empty() && !planted("cheap-job-starves")) ||
                            (needy.fits(node) && gap > slots * (1 + kHysteresis));
      if (is_worth && miss <= least) {
        best = node;
        least = miss;
      }
    }
    return best;
  }

  void move(NodeId node, Holder& from, Holder& to) {
    from.nodes.erase(node);
    from.held -= slots_.at(node);
    give(to, node);
  }

  bool move_one() {
    Holder* const rich = richest();
    const auto move_to = [&](Holder& needy) {
      const std::optional<NodeId> node = rich == &needy ? std::nullopt : worth_moving(*rich, needy);
      if (node) {
        move(*node, *rich, needy);
      }
      return node.has_value();
    };
    // Who can use none of the nodes must not stand in the way of the others.
    return rich != nullptr && (move_to(*neediest()) || (!neediest()->wishes->unfit.empty() &&
                                                        std::ranges::any_of(holders_, move_to)));
  }

  [[nodiscard]] NodeId smallest_of(const Holder& holder) const {
    return std::ranges::min(holder.nodes, {}, [&](NodeId node) { return slots_.at(node); });
  }

  /// Gives a node away, or exchanges it for a smaller one, where only the other job can use the
  /// difference.
  bool give_spare_slots(Holder& giver) {
    for (Holder& taker : holders_) {
      if (taker.held >= taker.width || taker.nodes.empty()) {
        continue;
      }
      const NodeId small = smallest_of(taker);
      for (const NodeId node : giver.nodes) {
        const double left = giver.held - slots_.at(node);
        const bool is_exchanged = left < giver.width;
        const bool gains =
            !is_exchanged || (slots_.at(small) < slots_.at(node) && giver.fits(small) &&
                              left + slots_.at(small) >= giver.width);
        if (gains && taker.fits(node)) {
          move(node, giver, taker);
          if (is_exchanged) {
            move(small, taker, giver);
          }
          return true;
        }
      }
    }
    return false;
  }

  /// The neediest gives its smallest node for a larger one, if that gains enough.
  bool exchange_one() {
    Holder& needy = *neediest();
    if (needy.nodes.empty()) {
      return false;
    }
    const NodeId small = smallest_of(needy);
    for (Holder& other : holders_) {
      const auto large = std::ranges::find_if(other.nodes, [&](NodeId node) {
        const double gain = static_cast<double>(slots_.at(node)) - slots_.at(small);
        return gain > 0 && needy.fits(node) &&
               needy.lack() - other.lack() > gain * (1 + kHysteresis);
      });
      if (large != other.nodes.end() && other.fits(small)) {
        move(*large, other, needy);
        move(small, needy, other);
        return true;
      }
    }
    return false;
  }

  /// Whose nodes are all too small gives them up, and gets another from a job that can spare it, or
  /// else shares one. Jobs that share a node so have no other.
  void house_misfits() {
    std::vector<Holder*> misfits;
    for (Holder& holder : holders_) {
      const auto is_large = [&](NodeId node) { return !holder.wishes->unfit.contains(node); };
      if (!holder.nodes.empty() && std::ranges::none_of(holder.nodes, is_large) &&
          std::ranges::any_of(slots_, is_large, &Slots::value_type::first)) {
        misfits.push_back(&holder);
      }
    }
    for (Holder* const misfit : misfits) {
      for (const NodeId node : std::exchange(misfit->nodes, {})) {
        if (Holder& heir = *neediest_for(node); heir.fits(node)) {
          give(heir, node);
        }
      }
    }
    for (Holder* const misfit : misfits) {
      if (misfit->nodes.empty()) {
        house(*misfit);
      }
    }
  }

  void house(Holder& misfit) {
    std::map<NodeId, double> jobs_on;
    for (Holder& other : holders_) {
      for (const NodeId node : other.nodes) {
        if (other.nodes.size() > 1 && !misfit.wishes->unfit.contains(node)) {
          move(node, other, misfit);
          return;
        }
        ++jobs_on[node];
      }
    }
    const auto emptiest = std::ranges::min_element(slots_, {}, [&](const auto& node) {
      return std::pair(misfit.wishes->unfit.contains(node.first),
                       jobs_on[node.first] / node.second);
    });
    give(misfit, emptiest->first);
  }

  /// Exchanges a node that is unfit for `one` with any that suits both it and its holder.
  void trade_first_node(Holder& one) {
    const NodeId unfit = *one.nodes.begin();
    for (Holder& other : holders_) {
      const auto fit =
          std::ranges::find_if(other.nodes, [&](NodeId node) { return one.fits(node); });
      if (fit != other.nodes.end() && other.fits(unfit)) {
        move(*fit, other, one);
        move(unfit, one, other);
        return;
      }
    }
  }

  const Slots& slots_;
  std::vector<Holder> holders_;
  std::set<NodeId> free_;
};

/// Fewer nodes than jobs: each job has one node.
class Crowd {
 public:
  Crowd(std::span<const NodeDemand> jobs, const Slots& slots) : jobs_(jobs.begin(), jobs.end()) {
    std::stable_sort(jobs_.begin(), jobs_.end(), [](const NodeDemand& one, const NodeDemand& two) {
      return demand_of(one) > demand_of(two);
    });
    for (const auto& [node, count] : slots) {
      hosts_.push_back({.node = node, .slots = static_cast<double>(count)});
    }
  }

  [[nodiscard]] NodeShares settle(const NodeShares& before) {
    std::vector<NodeDemand> homeless;
    for (const NodeDemand& job : jobs_) {
      Host* const host = host_before(job, before);
      if (host != nullptr) {
        host->add(job);
      } else {
        homeless.push_back(job);
      }
    }
    for (const NodeDemand& job : homeless) {
      emptiest_for(job, job.busy)->add(job);
    }
    while (move_one() || exchange_jobs()) {
    }
    for (Host& large : hosts_) {
      const auto small = std::ranges::find_if(hosts_, [&](const Host& one) {
        return large.width() <= one.slots && one.slots < std::min(one.width(), large.slots) &&
               large.fits(one.jobs) && one.fits(large.jobs);
      });
      if (small != hosts_.end()) {
        exchange(large, *small);  // The jobs of the large one lose nothing by it.
      }
    }
    NodeShares shares;
    for (const Host& host : hosts_) {
      for (const NodeDemand& job : host.jobs) {
        shares[job.job] = {host.node};
      }
    }
    return shares;
  }

 private:
  struct Host {
    NodeId node = 0;
    double slots = 1;
    double load = 0;  // demand of a slot
    std::vector<NodeDemand> jobs{};

    void add(const NodeDemand& job) {
      jobs.push_back(job);
      load += demand_of(job) / slots;
    }
    [[nodiscard]] double width() const {
      double sum = 0;
      for (const NodeDemand& job : jobs) {
        sum += job.width;
      }
      return sum;
    }
    [[nodiscard]] bool fits(const std::vector<NodeDemand>& others) const {
      return std::ranges::none_of(others,
                                  [&](const NodeDemand& job) { return job.unfit.contains(node); });
    }
  };

  [[nodiscard]] Host* host_before(const NodeDemand& job, const NodeShares& before) {
    const auto known = before.find(job.job);
    Host* best = nullptr;
    for (Host& host : hosts_) {
      const bool was_here = known != before.end() && known->second.contains(host.node);
      if (was_here && !job.unfit.contains(host.node) && !job.busy.contains(host.node) &&
          (best == nullptr || host.load < best->load)) {
        best = &host;
      }
    }
    return best;
  }

  [[nodiscard]] Host* emptiest_for(const NodeDemand& job, const std::set<NodeId>& shunned) {
    return &*std::ranges::min_element(hosts_, {}, [&](const Host& one) {
      return std::tuple(
          job.unfit.contains(one.node), shunned.contains(one.node), one.load, -one.slots);
    });
  }

  /// Of those that can spare a job.
  [[nodiscard]] Host* fullest() {
    Host* best = nullptr;
    for (Host& host : hosts_) {
      if (host.jobs.size() > 1 && (best == nullptr || host.load > best->load)) {
        best = &host;
      }
    }
    return best;
  }

  bool move_one() {
    Host* const full = fullest();
    if (full == nullptr) {
      return false;
    }
    // Costly jobs come first: the first one that gains enough changes most.
    Host* empty = nullptr;
    const auto job = std::find_if(full->jobs.begin(), full->jobs.end(), [&](const NodeDemand& one) {
      empty = emptiest_for(one, {});
      return !one.unfit.contains(empty->node) &&
             (empty->jobs.empty() ||
              empty->load + (1 + kHysteresis) * demand_of(one) / empty->slots < full->load);
    });
    if (job == full->jobs.end()) {
      return false;
    }
    const NodeDemand moved = *job;
    full->jobs.erase(job);
    full->load -= demand_of(moved) / full->slots;
    empty->add(moved);
    return true;
  }

  static void exchange(Host& one, Host& two) {
    std::swap(one.jobs, two.jobs);
    std::swap(one.load, two.load);
    one.load *= two.slots / one.slots;
    two.load *= one.slots / two.slots;
  }

  /// The jobs of the host with the highest load change places with those of a larger one, if they
  /// can use more slots and that gains enough.
  bool exchange_jobs() {
    Host& full = *std::ranges::max_element(hosts_, {}, &Host::load);
    const double width = full.width();
    const auto larger = std::ranges::find_if(hosts_, [&](const Host& other) {
      const double load = std::max(full.load * full.slots / std::min(width, other.slots),
                                   other.load * other.slots / full.slots);
      return load * (1 + kHysteresis) < full.load && other.fits(full.jobs) && full.fits(other.jobs);
    });
    if (larger == hosts_.end()) {
      return false;
    }
    exchange(full, *larger);
    return true;
  }

  std::vector<NodeDemand> jobs_;
  std::vector<Host> hosts_;
};

}  // namespace

NodeShares share_out(std::span<const NodeDemand> jobs,
                     std::span<const NodeSupply> nodes,
                     const NodeShares& before) {
  if (jobs.empty() || nodes.empty()) {
    return {};
  }
  Slots slots;
  for (const NodeSupply& node : nodes) {
    slots[node.node] = std::max(1U, node.slots);
  }
  GRADMILL_CHECK(slots.size() == nodes.size());
  const auto is_of_no_use = [&](const auto& node) {
    return std::ranges::all_of(
        jobs, [&](const NodeDemand& job) { return job.unfit.contains(node.first); });
  };
  if (!std::ranges::all_of(slots, is_of_no_use)) {
    std::erase_if(slots, is_of_no_use);
  }
  GRADMILL_CHECK(std::all_of(
      jobs.begin(), jobs.end(), [](const NodeDemand& job) { return demand_of(job) > 0; }));
  return jobs.size() <= slots.size() ? Split(jobs, slots).settle(before)
                                     : Crowd(jobs, slots).settle(before);
}

}  // namespace gradmill::coordinator
