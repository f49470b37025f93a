#include "coordinator/serving/node_pool.h"

#include <algorithm>
#include <tuple>

#include <fmt/core.h>

#include "base/plain_text.h"

namespace gradmill::coordinator {

void NodePool::PooledNode::disconnect() {
  for (const auto& [link, call] : calls) {
    link->interrupt();
  }
  calls.clear();
  idle_links.clear();
}

bool NodePool::PooledNode::can_serve(const Digest& model,
                                     const NodeFilter& filter,
                                     bool needs_runtime) const {
  return !rejected.contains(model) && !(needs_runtime && hello.runtime.empty()) &&
         allows_node(filter, hello.name, address);
}

std::uint64_t NodePool::PooledNode::rows_in_flight() const {
  std::uint64_t rows = 0;
  for (const auto& [link, call] : calls) {
    rows += call.rows;
  }
  return rows;
}

void NodePool::update(const Node& node) {
  PooledNode& pooled = nodes_[node.id];
  const bool has_restarted = pooled.hello.incarnation != node.hello.incarnation;
  if (has_restarted || node.forgotten || node.state == NodeState::kFailed) {
    pooled.disconnect();
  }
  if (node.forgotten) {
    nodes_.erase(node.id);
    return;
  }
  if (has_restarted) {
    pooled = {};
  }
  if (node.state != NodeState::kAlive) {
    pooled.idle_links.clear();  // Each dead connection would cost a request its deadline.
  }
  pooled.address = node.address;
  pooled.hello = node.hello;
  pooled.state = node.removed ? NodeState::kLeft : node.state;
  pooled.open_until = node.consecutive_faults > 0 ? std::optional(node.open_until) : std::nullopt;
}

void NodePool::disconnect_all() {
  for (auto& [id, pooled] : nodes_) {
    pooled.disconnect();
  }
}

void NodePool::check_filter(const NodeFilter& filter) const {
  for (const std::string& name : filter) {
    const auto matches = [&](const auto& entry) {
      return allows_node({name}, entry.second.hello.name, entry.second.address);
    };
    if (name.empty() || std::ranges::none_of(nodes_, matches)) {
      throw Error(ErrorCode::kNotFound,
                  fmt::format("no node named {}; see gradmill node list", quoted_value(name, 100)));
    }
  }
}

bool NodePool::is_full(const PooledNode& pooled, const Digest& model) const {
  // Only one call at a time probes a faulty node, or uploads a given model.
  const auto uses_model = [&](const auto& call) { return call.second.model == model; };
  return pooled.state != NodeState::kAlive ||
         pooled.calls.size() >= (pooled.open_until ? 1 : calls_per_node_) ||
         (!pooled.models.contains(model) && std::ranges::any_of(pooled.calls, uses_model));
}

std::optional<NodeId> NodePool::choose(const Digest& model,
                                       const NodeFilter& filter,
                                       std::span<const NodeId> avoided,
                                       TimePoint now,
                                       bool needs_runtime) const {
  std::optional<NodeId> best;
  std::tuple<bool, bool, bool, bool, bool, std::uint64_t, TimePoint> lowest;
  for (const auto& [id, pooled] : nodes_) {
    // A suspect node may only be slow, so a call in flight is worth waiting for.
    const bool is_alive = pooled.state == NodeState::kAlive;
    if ((!is_alive && pooled.calls.empty()) || !pooled.can_serve(model, filter, needs_runtime)) {
      continue;
    }
    const std::tuple cost(!is_alive,
                          std::ranges::contains(avoided, id),
                          pooled.open_until > now,
                          is_full(pooled, model),
                          !pooled.models.contains(model),
                          pooled.rows_in_flight(),
                          pooled.served_at.value_or(TimePoint::min()));
    if (!best || cost < lowest) {
      best = id;
      lowest = cost;
    }
  }
  if (!best) {
    throw no_node_error(model, filter, needs_runtime);
  }
  return is_full(nodes_.at(*best), model) ? std::nullopt : best;
}

bool NodePool::has_untried(const Digest& model,
                           const NodeFilter& filter,
                           std::span<const NodeId> tried) const {
  return std::ranges::any_of(nodes_, [&](const auto& entry) {
    return entry.second.state == NodeState::kAlive && entry.second.can_serve(model, filter, true) &&
           !std::ranges::contains(tried, entry.first);
  });
}

Error NodePool::no_node_error(const Digest& model,
                              const NodeFilter& filter,
                              bool needs_runtime) const {
  std::string reason;
  bool may_recover = false;
  for (const auto& [id, pooled] : nodes_) {
    if (pooled.state == NodeState::kLeft ||
        !allows_node(filter, pooled.hello.name, pooled.address)) {
      continue;
    }
    if (const auto found = pooled.rejected.find(model); found != pooled.rejected.end()) {
      reason = found->second;
    } else if (needs_runtime && pooled.state == NodeState::kAlive && pooled.hello.runtime.empty()) {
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
  PooledNode& pooled = nodes_.at(node);
  if (pooled.idle_links.empty()) {
    pooled.idle_links.push_back(make_link_(pooled.address));
  }
  Lease lease = {node, std::move(pooled.idle_links.back()), model, pooled.open_until.has_value()};
  pooled.idle_links.pop_back();
  pooled.calls[lease.link] = {model, rows};
  return lease;
}

bool NodePool::is_active(const Lease& lease) const {
  const auto pooled = nodes_.find(lease.node);
  return pooled != nodes_.end() && pooled->second.calls.contains(lease.link);
}

void NodePool::release(const Lease& lease,
                       CallResult result,
                       const std::string& message,
                       TimePoint now) {
  constexpr std::size_t kRememberedModelsMax = 1024;
  if (!is_active(lease)) {
    return;
  }
  PooledNode& pooled = nodes_.at(lease.node);
  pooled.calls.erase(lease.link);
  if (pooled.models.size() + pooled.rejected.size() > kRememberedModelsMax) {
    pooled.models.clear();
    pooled.rejected.clear();
  }
  switch (result) {
    case CallResult::kSucceeded:
      pooled.models.insert(lease.model);
      pooled.idle_links.push_back(lease.link);
      pooled.served_at = now;
      break;
    case CallResult::kNodeFault:
      pooled.models.erase(lease.model);
      pooled.idle_links.clear();
      break;
    case CallResult::kModelRejected:
      pooled.rejected[lease.model] = message;
      break;
    case CallResult::kAborted:
      break;
  }
}

std::map<std::string, TimePoint> NodePool::last_served() const {
  std::map<std::string, TimePoint> times;
  for (const auto& [id, pooled] : nodes_) {
    if (pooled.served_at) {
      times[pooled.address.text()] = *pooled.served_at;
    }
  }
  return times;
}

}  // namespace gradmill::coordinator
