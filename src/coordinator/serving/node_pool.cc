#include "coordinator/serving/node_pool.h"

#include <algorithm>
#include <tuple>

#include <fmt/core.h>

#include "base/plain_text.h"

namespace gradmill::coordinator {

void NodePool::Member::disconnect() {
  for (const auto& [link, call] : calls) {
    link->interrupt();
  }
  calls.clear();
  idle_links.clear();
}

bool NodePool::Member::can_serve(const Digest& model,
                                 const NodeFilter& filter,
                                 bool needs_runtime) const {
  return !rejected.contains(model) && !(needs_runtime && hello.runtime.empty()) &&
         allows_node(filter, hello.name, address);
}

std::uint64_t NodePool::Member::rows_in_flight() const {
  std::uint64_t rows = 0;
  for (const auto& [link, call] : calls) {
    rows += call.rows;
  }
  return rows;
}

void NodePool::update(const Node& node) {
  Member& member = members_[node.id];
  const bool has_restarted = member.hello.incarnation != node.hello.incarnation;
  if (has_restarted || node.forgotten || node.state == NodeState::kFailed) {
    member.disconnect();
  }
  if (node.forgotten) {
    members_.erase(node.id);
    return;
  }
  if (has_restarted) {
    member = {};
  }
  if (node.state != NodeState::kAlive) {
    member.idle_links.clear();  // Each dead connection would cost a request its deadline.
  }
  member.address = node.address;
  member.hello = node.hello;
  member.state = node.removed ? NodeState::kLeft : node.state;
  member.open_until = node.consecutive_faults > 0 ? std::optional(node.open_until) : std::nullopt;
}

void NodePool::disconnect_all() {
  for (auto& [id, member] : members_) {
    member.disconnect();
  }
}

void NodePool::check_filter(const NodeFilter& filter) const {
  for (const std::string& name : filter) {
    const auto matches = [&](const auto& entry) {
      return allows_node({name}, entry.second.hello.name, entry.second.address);
    };
    if (name.empty() || std::ranges::none_of(members_, matches)) {
      throw Error(ErrorCode::kNotFound,
                  fmt::format("no node named {}; see gradmill node list", quoted_value(name, 100)));
    }
  }
}

bool NodePool::is_full(const Member& member, const Digest& model) const {
  // Only one call at a time probes a faulty node, or uploads a given model.
  const auto uses_model = [&](const auto& call) { return call.second.model == model; };
  return member.state != NodeState::kAlive ||
         member.calls.size() >= (member.open_until ? 1 : calls_per_node_) ||
         (!member.models.contains(model) && std::ranges::any_of(member.calls, uses_model));
}

std::optional<NodeId> NodePool::choose(const Digest& model,
                                       const NodeFilter& filter,
                                       std::span<const NodeId> avoided,
                                       TimePoint now,
                                       bool needs_runtime) const {
  std::optional<NodeId> best;
  std::tuple<bool, bool, bool, bool, bool, std::uint64_t, TimePoint> lowest;
  for (const auto& [id, member] : members_) {
    // A suspect node may only be slow, so a call in flight is worth waiting for.
    const bool is_alive = member.state == NodeState::kAlive;
    if ((!is_alive && member.calls.empty()) || !member.can_serve(model, filter, needs_runtime)) {
      continue;
    }
    const std::tuple cost(!is_alive,
                          std::ranges::find(avoided, id) != avoided.end(),
                          member.open_until > now,
                          is_full(member, model),
                          !member.models.contains(model),
                          member.rows_in_flight(),
                          member.served_at.value_or(TimePoint::min()));
    if (!best || cost < lowest) {
      best = id;
      lowest = cost;
    }
  }
  if (!best) {
    throw no_node_error(model, filter, needs_runtime);
  }
  return is_full(members_.at(*best), model) ? std::nullopt : best;
}

bool NodePool::has_untried(const Digest& model,
                           const NodeFilter& filter,
                           std::span<const NodeId> tried) const {
  return std::ranges::any_of(members_, [&](const auto& entry) {
    return entry.second.state == NodeState::kAlive && entry.second.can_serve(model, filter, true) &&
           std::ranges::count(tried, entry.first) == 0;
  });
}

Error NodePool::no_node_error(const Digest& model,
                              const NodeFilter& filter,
                              bool needs_runtime) const {
  std::string reason;
  bool may_recover = false;
  for (const auto& [id, member] : members_) {
    if (member.state == NodeState::kLeft ||
        !allows_node(filter, member.hello.name, member.address)) {
      continue;
    }
    if (const auto found = member.rejected.find(model); found != member.rejected.end()) {
      reason = found->second;
    } else if (needs_runtime && member.state == NodeState::kAlive && member.hello.runtime.empty()) {
      reason = fmt::format("it is a pretrained model; run {} on a node and restart the node",
                           kInstallPretrained);
    } else {
      may_recover = true;
    }
  }
  if (reason.empty()) {
    return {ErrorCode::kUnavailable,
            fmt::format("no compute node{} is available for prediction; see gradmill node list",
                        filter.empty() ? "" : " selected by --node")};
  }
  return {may_recover ? ErrorCode::kUnavailable : ErrorCode::kFailed,
          "no compute node that can hold the model is available: " + reason};
}

NodePool::Lease NodePool::acquire(NodeId node, const Digest& model, std::uint64_t rows) {
  Member& member = members_.at(node);
  if (member.idle_links.empty()) {
    member.idle_links.push_back(make_link_(member.address));
  }
  Lease lease = {node, std::move(member.idle_links.back()), model, member.open_until.has_value()};
  member.idle_links.pop_back();
  member.calls[lease.link] = {model, rows};
  return lease;
}

bool NodePool::is_active(const Lease& lease) const {
  const auto member = members_.find(lease.node);
  return member != members_.end() && member->second.calls.contains(lease.link);
}

void NodePool::release(const Lease& lease,
                       CallResult result,
                       const std::string& message,
                       TimePoint now) {
  constexpr std::size_t kRememberedModelsMax = 1024;
  if (!is_active(lease)) {
    return;
  }
  Member& member = members_.at(lease.node);
  member.calls.erase(lease.link);
  if (member.models.size() + member.rejected.size() > kRememberedModelsMax) {
    member.models.clear();
    member.rejected.clear();
  }
  switch (result) {
    case CallResult::kSucceeded:
      member.models.insert(lease.model);
      member.idle_links.push_back(lease.link);
      member.served_at = now;
      break;
    case CallResult::kNodeFault:
      member.models.erase(lease.model);
      member.idle_links.clear();
      break;
    case CallResult::kModelRejected:
      member.rejected[lease.model] = message;
      break;
    case CallResult::kAborted:
      break;
  }
}

std::map<std::string, TimePoint> NodePool::last_served() const {
  std::map<std::string, TimePoint> times;
  for (const auto& [id, member] : members_) {
    if (member.served_at) {
      times[member.address.text()] = *member.served_at;
    }
  }
  return times;
}

}  // namespace gradmill::coordinator
