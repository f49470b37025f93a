// What others may know of the nodes: the policies, the scheduler and people.
#include <algorithm>
#include <cmath>

#include "coordinator/core/nodes/node_registry.h"
#include "coordinator/core/planted.h"

namespace gradmill::coordinator {
namespace {

// How fast the speed of an idle node is forgotten: two of its tasks, so that a node that was slow
// once does not stay idle for hundreds of short rounds; but at most this.
constexpr double kSpeedHalfLifeMax = 2;
constexpr double kSpeedHalfLifeTasks = 2;
// A task changes its node about five times.
constexpr std::size_t kChangesPerLook = 4;

std::string state_in_words(const Node& node, std::uint64_t refused) {
  if (node.state != NodeState::kAlive) {
    return node.trouble;
  }
  std::string words;
  if (refused > 0) {
    words = "refused " + std::to_string(refused) +
            (refused == 1 ? " task attempt" : " task attempts") + " (simulated load)";
  }
  if (!node.last_fault.empty()) {
    words += (words.empty() ? "" : ", ") + node.last_fault;
  } else if (node.busy_in_a_row > 0) {
    words += std::string(words.empty() ? "" : ", ") + "was at capacity";
  }
  return words.empty() ? "accepted no task" : words;
}

// Placing a task looks at all nodes, of which there may be thousands: these are to be inlined
// there.

TimePoint usable_from(const Node& node) { return std::max(node.aside_until, node.busy_until); }

bool serves(const Node& node) {
  return node.state == NodeState::kAlive ||
         (planted("failed-node-gets-tasks") && node.state != NodeState::kLeft);
}

bool is_usable(const Node& node, TimePoint now) { return serves(node) && usable_from(node) <= now; }

/// An old observation fades, so that a node that was slow once is tried again; but not below
/// `least`, or it would say nothing of two nodes that were idle for long.
double shown_seconds_per_row(const Node& node, TimePoint now, double least) {
  const double half_life = std::min(kSpeedHalfLifeMax, kSpeedHalfLifeTasks * node.seconds_per_task);
  if (node.in_flight > 0 || half_life == 0) {
    return node.seconds_per_row;
  }
  const double age = std::chrono::duration<double>(now - node.measured_at).count() / half_life;
  return std::max(node.seconds_per_row * std::exp2(-age), std::min(least, node.seconds_per_row));
}

NodeView view_of(NodeId id, const Node& node, TimePoint now, double least) {
  return {.id = id,
          .in_flight = node.in_flight,
          .slots = node.open_slots(),
          .seconds_per_row = shown_seconds_per_row(node, now, least),
          .refusal_share = node.refusal_share,
          .rows_per_task = node.rows_per_task};
}

/// Of the fastest node that is reachable; 0 while none was measured.
double least_seconds_per_row(const std::vector<Node>& nodes) {
  double least = 0;
  for (const Node& node : nodes) {
    if (node.reachable() && node.seconds_per_row > 0) {
      least = least == 0 ? node.seconds_per_row : std::min(least, node.seconds_per_row);
    }
  }
  return least;
}

}  // namespace

bool NodeRegistry::usable(NodeId id, TimePoint now) const { return is_usable(nodes_.at(id), now); }

TimePoint NodeRegistry::usable_from(NodeId id) const {
  return coordinator::usable_from(nodes_.at(id));
}

std::optional<TimePoint> NodeRegistry::next_usable(TimePoint now) const {
  std::optional<TimePoint> next;
  for (NodeId id = 0; all_usable_from_ > now && id < nodes_.size(); ++id) {
    const TimePoint from = usable_from(id);
    if (nodes_[id].state == NodeState::kAlive && from > now) {
      next = next ? std::min(*next, from) : from;
    }
  }
  return next;
}

NodeView NodeRegistry::view(NodeId id, TimePoint now) const {
  return view_of(id, nodes_.at(id), now, 0);
}

void NodeRegistry::refresh_view(NodeId id) {
  Node& node = nodes_[id];
  const bool belongs = serves(node) && !node.drained;
  serving_idle_ -= node.view_index && serving_[*node.view_index].in_flight == 0 ? 1U : 0U;
  if (!belongs || !node.view_index) {
    fading_.reset();  // The fastest node may have come or gone.
  }
  if (belongs != node.view_index.has_value()) {
    auto place = std::ranges::lower_bound(serving_, id, {}, &NodeView::id);
    place = belongs ? serving_.insert(place, {.id = id}) : serving_.erase(place);
    node.view_index.reset();
    for (; place != serving_.end(); ++place) {
      nodes_[place->id].view_index = static_cast<std::uint32_t>(place - serving_.begin());
    }
  }
  if (node.view_index) {
    const Fading fading = fading_.value_or(Fading{node.measured_at});
    serving_[*node.view_index] = view_of(id, node, fading.at, fading.least);
    serving_idle_ += node.in_flight == 0 ? 1U : 0U;
    keep_least_per_slot(node);
  }
}

void NodeRegistry::keep_least_per_slot(const Node& changed) {
  const auto per_slot = [](const Node& node) { return node.seconds_per_row / node.slots; };
  least_per_slot_ = std::min(least_per_slot_, per_slot(changed));
  // That alone would never let it rise. A look at all is rare enough to cost a change little.
  if (++changes_ >= kChangesPerLook * serving_.size()) {
    changes_ = 0;
    least_per_slot_ = per_slot(changed);
    for (const NodeView& view : serving_) {
      least_per_slot_ = std::min(least_per_slot_, per_slot(nodes_[view.id]));
    }
  }
}

Candidates NodeRegistry::candidates(const std::set<NodeId>& refused,
                                    const std::vector<NodeId>& failed,
                                    TimePoint now,
                                    const std::set<NodeId>* only) const {
  const std::vector<NodeView>& shown = views(refused, failed, now, only);
  Candidates candidates;
  candidates.all = shown;
  if (&shown != &serving_) {
    candidates = shown;
  } else if (!free_.empty()) {
    const std::uint32_t first = nodes_[*free_.begin()].view_index.value();
    const std::uint32_t last = nodes_[*free_.rbegin()].view_index.value();
    candidates.free = candidates.all.subspan(first, last - first + 1);
  }
  candidates.least_per_slot = least_per_slot_;
  return candidates;
}

const std::vector<NodeView>& NodeRegistry::serving_views(TimePoint now) const {
  if (serving_idle_ == 0 || (fading_ && fading_->at == now)) {
    return serving_;
  }
  fading_ = {now, least_seconds_per_row(nodes_)};
  for (NodeView& view : serving_) {
    if (view.in_flight == 0) {
      view.seconds_per_row = shown_seconds_per_row(nodes_[view.id], now, fading_->least);
    }
  }
  return serving_;
}

const std::vector<NodeView>& NodeRegistry::views(const std::set<NodeId>& refused,
                                                 const std::vector<NodeId>& failed,
                                                 TimePoint now,
                                                 const std::set<NodeId>* only) const {
  const bool are_all_open = only == nullptr && refused.empty();
  if (are_all_open && failed.empty() && all_usable_from_ <= now) {
    return serving_views(now);
  }
  views_.resize(nodes_.size());
  auto end = views_.begin();
  const double least = serving_idle_ > 0 ? least_seconds_per_row(nodes_) : 0;
  NodeId id = 0;
  for (const Node& node : nodes_) {
    const bool is_open =
        are_all_open || ((only == nullptr || only->contains(id)) && !refused.contains(id));
    if (is_open && is_usable(node, now) && !node.drained) {
      *end++ = view_of(id, node, now, least);
    }
    ++id;
  }
  views_.erase(end, views_.end());
  const auto has_failed = [&](const NodeView& view) {
    return std::find(failed.begin(), failed.end(), view.id) != failed.end();
  };
  if (!failed.empty() && !std::all_of(views_.begin(), views_.end(), has_failed)) {
    std::erase_if(views_, has_failed);
  }
  return views_;
}

std::set<NodeId> NodeRegistry::alive() const {
  std::set<NodeId> ids;
  for (NodeId id = 0; id < nodes_.size(); ++id) {
    if (nodes_[id].reachable()) {
      ids.insert(ids.end(), id);
    }
  }
  return ids;
}

std::set<NodeId> NodeRegistry::hoped_for(Duration patience, TimePoint now) const {
  std::set<NodeId> ids;
  for (NodeId id = 0; id < nodes_.size(); ++id) {
    if (nodes_[id].reachable() || nodes_[id].may_be_back(patience, now)) {
      ids.insert(ids.end(), id);
    }
  }
  return ids;
}

bool NodeRegistry::has_open_offers(const std::string& job) const {
  return std::any_of(nodes_.begin(), nodes_.end(), [&](const Node& node) {
    const auto first = node.offers.lower_bound(TaskId{.job = job});
    return first != node.offers.end() && first->job == job;
  });
}

std::string NodeRegistry::nodes_not_acked(const std::string& job) const {
  std::string words;
  for (const Node& node : nodes_) {
    const auto first = node.offers.lower_bound(TaskId{.job = job});
    if (first != node.offers.end() && first->job == job) {
      words += (words.empty() ? "" : ", ") + node.address.text();
    }
  }
  return words;
}

std::string NodeRegistry::in_words(const NodeTallies& tallies,
                                   const std::map<NodeId, std::string>& too_small) const {
  std::string words;
  for (const auto& [address, id] : members_) {
    if (!nodes_[id].counts()) {
      continue;
    }
    const auto tally = tallies.find(id);
    words += (words.empty() ? "" : "; ") + address.text() + " " +
             (too_small.contains(id)
                  ? "has too little memory: " + too_small.at(id)
                  : state_in_words(nodes_[id], tally == tallies.end() ? 0 : tally->second.refused));
  }
  return words.empty() ? "there are no nodes" : words;
}

}  // namespace gradmill::coordinator
