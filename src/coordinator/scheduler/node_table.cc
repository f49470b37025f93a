#include "coordinator/scheduler/node_table.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "job/planted.h"
#include "ml/ensemble/learner.h"

namespace gradmill::coordinator::sched {
namespace {

constexpr Duration kBreakerFirst = std::chrono::milliseconds(100);
constexpr Duration kBreakerLongest = std::chrono::seconds(5);
constexpr Duration kForgetRetry = std::chrono::seconds(1);
constexpr const char* kUnresponsive = "has been unresponsive for too long";

/// Incarnations are stored so that a user can remove a process that has not responded since the
/// coordinator restarted.
bool stores_incarnation(const TrackedNode& node) {
  return !node.removed && node.source != NodeSource::kListed;
}

/// Returns whether the node has left by its own or a user's choice, so that silence is no failure.
bool has_departed(const TrackedNode& node) {
  return node.state == NodeState::kLeft && (node.removed || !node.duplicate_of);
}

void mark_removed(TrackedNode& node, TimePoint now) {
  node.removed = true;
  node.removed_incarnation = node.hello.incarnation;
  node.removed_at = now;
  if (node.source != NodeSource::kListed) {
    node.source = NodeSource::kJoined;  // NodeTakenOut does not store the source.
  }
  node.state = NodeState::kLeft;
  node.state_reason = "was removed manually";
}

}  // namespace

bool TrackedNode::breaker_admits(TimePoint now) const {
  const auto is_probe = [&](const auto& entry) { return entry.second.started_at >= open_until; };
  return consecutive_faults == 0 || (now >= open_until && std::ranges::none_of(attempts, is_probe));
}

void NodeTable::restore(const StoredNode& stored, TimePoint now) {
  TrackedNode* const listed = find(stored.address);
  TrackedNode& node = listed != nullptr ? *listed : insert(stored.address, stored.source, now);
  if (stored.taken_out || stores_incarnation(node)) {
    node.hello.incarnation = stored.incarnation;
  }
  if (stored.taken_out) {
    mark_removed(node, now);
    notify(node);
  } else if (stored.source == NodeSource::kAdded) {
    node.added_at = now;
  }
}

void NodeTable::add(const Address& address, NodeSource source, TimePoint now) {
  TrackedNode& node = admit(address, source, now);
  if (source != NodeSource::kAdded) {
    return;
  }
  node.added_at = now;
  if (node.removed) {
    for (TrackedNode* const alias : same_process(node)) {
      if (alias->removed) {
        readmit(*alias, source, now);
      }
    }
  }
}

void NodeTable::announce(const Address& address, const std::string& incarnation, TimePoint now) {
  TrackedNode& node = admit(address, NodeSource::kJoined, now);
  if (node.removed && !node.removed_incarnation.empty() &&
      node.removed_incarnation != incarnation) {
    readmit(node, NodeSource::kJoined, now);
  } else if (node.hello.incarnation.empty() && stores_incarnation(node)) {
    node.hello.incarnation = incarnation;
    outbox_.save(NodeAdded{address, node.source, incarnation});
  }
}

void NodeTable::remove(const TrackedNode& node, TimePoint now) {
  for (TrackedNode* const alias : same_process(node)) {
    if (!alias->removed) {
      take_out(*alias, now);
    }
  }
}

void NodeTable::heartbeat(TrackedNode& node, const Heartbeat& beat, TimePoint now) {
  const bool restarted = node.hello.incarnation != beat.hello.incarnation;
  const bool is_first = !node.last_contact;
  const bool was_suspected = node.state == NodeState::kSuspect || node.state == NodeState::kFailed;
  if (was_suspected && !restarted && !is_first && node.hello.kernel_id == ml::arithmetic_id()) {
    ++node.false_suspicions;
  }
  node.hello = beat.hello;
  node.usage = beat.usage;
  node.uptime = beat.uptime;
  node.last_contact = now;
  node.foreign = node.gone = node.silence_counted = false;
  if (node.state == NodeState::kAlive && !restarted && !beat.leaving) {
    return;
  }

  next_detection_ = now;
  if (node.removed && node.removed_incarnation.empty()) {
    node.removed_incarnation = node.hello.incarnation;
    outbox_.save(NodeTakenOut{node.address, node.removed_incarnation});
  } else if (restarted && stores_incarnation(node)) {
    outbox_.save(NodeAdded{node.address, node.source, node.hello.incarnation});
  }
  if (restarted) {
    close_breaker(node);
  }
  propagate_removal(node);
  if (!node.removed) {
    const NodeState before = node.state;
    classify(node, beat.leaving);
    if (node.state != before || restarted || is_first) {
      report_state(node);
    }
  }
}

void NodeTable::heartbeat_missed(TrackedNode& node, const std::string& why) {
  ++node.heartbeats_missed;
  node.silence_counted = true;
  if (node.state == NodeState::kSuspect || node.state == NodeState::kFailed) {
    node.state_reason = why;
  }
}

void NodeTable::mark_gone(TrackedNode& node, const std::string& why, bool foreign) {
  const bool was_reachable = node.is_reachable();
  const NodeState before = node.state;
  if (!has_departed(node)) {
    node.state = NodeState::kFailed;
  } else if (!node.removed) {
    node.state_reason = "has left";
  }
  heartbeat_missed(node, why);
  if (was_reachable) {
    report_state(node);
  } else if (node.state != before || node.foreign != foreign) {
    notify(node);
  }
  if (foreign && !node.foreign) {
    log(node, "no_node", why + "; the address is ignored until a compute node responds there");
  }
  node.foreign = foreign;
  if (!std::exchange(node.gone, true)) {
    next_detection_ = TimePoint::min();
  }
}

void NodeTable::extend_timeouts(Duration gap, TimePoint now) {
  for (TrackedNode* const node : current_) {
    if (node->last_contact && node->state != NodeState::kFailed && !node->gone) {
      node->last_contact = std::min(now, *node->last_contact + gap);
    }
  }
}

std::vector<NodeId> NodeTable::detect_failures(TimePoint now) {
  std::vector<NodeId> failed;
  next_detection_ = kNever;
  for (TrackedNode* const known : current_) {
    TrackedNode& node = *known;
    if (has_departed(node)) {
      if (!node.attempts.empty() && is_silent_for(node, detection_.failed_after, now)) {
        failed.push_back(node.id);
      }
    } else if (node.state != NodeState::kFailed &&
               is_silent_for(node, detection_.failed_after, now)) {
      node.state = NodeState::kFailed;
      node.state_reason = kUnresponsive;
      node.heartbeats_missed += node.silence_counted ? 0U : 1U;
      report_state(node);
      failed.push_back(node.id);
    } else if (node.state == NodeState::kAlive &&
               is_silent_for(node, detection_.suspect_after, now)) {
      node.state = NodeState::kSuspect;
      node.state_reason = "is not responding";
      report_state(node);
    }
    // A removed process is remembered until it has ended, because it would otherwise rejoin.
    const bool may_forget =
        node.source != NodeSource::kListed && !node.is_reachable() && (node.gone || !node.removed);
    if (may_forget && is_silent_for(node, detection_.forget_after, now)) {
      if (node.attempts.empty()) {
        forget(node);
      } else {
        next_detection_ = std::min(next_detection_, now + kForgetRetry);
      }
    }
  }
  std::erase_if(current_, [](const TrackedNode* node) { return node->forgotten; });
  return failed;
}

void NodeTable::open_breaker(TrackedNode& node, const std::string& fault, TimePoint now) {
  node.last_fault = fault;
  if (now < node.open_until || planted("breaker-never-opens")) {
    return;
  }
  const std::uint32_t doublings = std::min(node.consecutive_faults++, 10U);
  node.open_until = now + std::min(kBreakerLongest, kBreakerFirst * (1 << doublings));
  notify(node);
}

void NodeTable::close_breaker(TrackedNode& node) {
  if (node.consecutive_faults > 0) {
    node.consecutive_faults = 0;
    node.open_until = {};
    node.last_fault.clear();
    notify(node);
  }
}

TrackedNode* NodeTable::find(NodeId id) {
  return id < nodes_.size() && !at(id).forgotten ? &at(id) : nullptr;
}

TrackedNode* NodeTable::find(const Address& address) {
  const auto found = by_address_.find(address);
  return found == by_address_.end() ? nullptr : found->second;
}

NodeTallies NodeTable::merge_tallies(NodeTallies tallies) const {
  std::vector<TrackedNode*> preferred = current_;
  std::erase_if(preferred, [](const TrackedNode* node) { return node->foreign; });
  std::ranges::sort(preferred, {}, [](const TrackedNode* node) {
    return std::tuple(node->state != NodeState::kAlive, node->duplicate_of.has_value(), node->id);
  });
  std::map<std::string, NodeTally*> by_process;
  for (const TrackedNode* const node : preferred) {
    NodeTally& own = tallies[node->address.text()];
    NodeTally& sum = *by_process.try_emplace(node->hello.incarnation, &own).first->second;
    if (&sum != &own && !node->hello.incarnation.empty()) {
      sum.tasks += own.tasks;
      sum.refused += own.refused;
      sum.failed += own.failed;
      tallies.erase(node->address.text());
    }
  }
  return tallies;
}

TrackedNode& NodeTable::insert(const Address& address, NodeSource source, TimePoint now) {
  TrackedNode& node = *nodes_.emplace_back(std::make_unique<TrackedNode>());
  node.id = static_cast<NodeId>(nodes_.size() - 1);
  node.address = address;
  node.source = source;
  node.member_since = now;
  current_.push_back(&node);
  by_address_.emplace(address, &node);
  next_detection_ = now;
  outbox_.send(WatchNode{node.id, address});
  return node;
}

TrackedNode& NodeTable::admit(const Address& address, NodeSource source, TimePoint now) {
  if (TrackedNode* const known = find(address)) {
    return *known;
  }
  TrackedNode& node = insert(address, source, now);
  if (source != NodeSource::kListed) {
    outbox_.save(NodeAdded{address, source});
    log(node, "node_joined", "joined the cluster");
  }
  return node;
}

void NodeTable::readmit(TrackedNode& node, NodeSource source, TimePoint now) {
  node.removed = false;
  node.duplicate_of.reset();
  if (node.source != NodeSource::kListed) {
    node.source = source;
  }
  // It becomes alive with its next heartbeat, and may finish its attempts meanwhile.
  node.state = node.attempts.empty() ? NodeState::kFailed : NodeState::kLeft;
  node.state_reason = Node().state_reason;
  node.last_contact.reset();
  node.member_since = now;
  next_detection_ = now;
  outbox_.save(
      NodeAdded{node.address, source, stores_incarnation(node) ? node.hello.incarnation : ""});
  notify(node);
}

void NodeTable::take_out(TrackedNode& node, TimePoint now) {
  mark_removed(node, now);
  outbox_.save(NodeTakenOut{node.address, node.removed_incarnation});
  report_state(node);
}

void NodeTable::forget(TrackedNode& node) {
  node.forgotten = true;
  node.state = NodeState::kLeft;
  by_address_.erase(node.address);
  log(node, "node_forgotten", kUnresponsive);
  outbox_.send(UnwatchNode{node.id});
  outbox_.save(NodeRemoved{node.address});
}

std::vector<TrackedNode*> NodeTable::same_process(const TrackedNode& node) const {
  const std::string& incarnation = node.hello.incarnation;
  std::vector<TrackedNode*> aliases;
  for (TrackedNode* const other : current_) {
    if (other == &node || (!incarnation.empty() && other->hello.incarnation == incarnation)) {
      aliases.push_back(other);
    }
  }
  return aliases;
}

// A removal applies to every address of the process, except those that a user has added since.
void NodeTable::propagate_removal(const TrackedNode& node) {
  const std::vector<TrackedNode*> aliases = same_process(node);
  std::optional<TimePoint> removed_at;
  for (const TrackedNode* const alias : aliases) {
    if (alias->removed && alias->removed_incarnation == node.hello.incarnation) {
      removed_at = std::max(removed_at.value_or(TimePoint::min()), alias->removed_at);
    }
  }
  for (TrackedNode* const alias : aliases) {
    if (removed_at && !alias->removed && alias->added_at.value_or(TimePoint::min()) < *removed_at) {
      take_out(*alias, *removed_at);
    }
  }
}

void NodeTable::classify(TrackedNode& node, bool leaving) const {
  const std::vector<TrackedNode*> aliases = same_process(node);
  const auto primary = std::ranges::find_if(aliases, [&](const TrackedNode* alias) {
    return alias != &node && alias->state == NodeState::kAlive;
  });
  node.duplicate_of.reset();
  if (leaving) {
    node.state = NodeState::kLeft;
    node.state_reason = "is leaving";
  } else if (node.hello.kernel_id != ml::arithmetic_id()) {
    node.state = NodeState::kFailed;
    node.state_reason = fmt::format("its kernel '{}' may not be bit-identical to '{}'",
                                    node.hello.kernel_id,
                                    ml::arithmetic_id());
  } else if (primary != aliases.end()) {
    node.duplicate_of = (*primary)->id;
    node.state = NodeState::kLeft;
    node.state_reason = fmt::format("is the same node as {} and receives its tasks at that address",
                                    (*primary)->address.text());
  } else {
    node.state = NodeState::kAlive;
    node.state_reason.clear();
  }
}

bool NodeTable::is_silent_for(const TrackedNode& node, Duration timeout, TimePoint now) {
  const TimePoint due = deadline_after(node.last_contact.value_or(node.member_since), timeout);
  if (due > now) {
    next_detection_ = std::min(next_detection_, due);
  }
  return due <= now;
}

void NodeTable::notify(const TrackedNode& node) {
  changed_ = true;
  outbox_.send(NodeChanged{node.id});
}

void NodeTable::log(const TrackedNode& node, const std::string& event, const std::string& message) {
  outbox_.log("",
              {.warning = event != "node_alive" && event != "node_joined",
               .event = event,
               .node = node.address.text(),
               .message = message});
}

void NodeTable::report_state(const TrackedNode& node) {
  const bool is_duplicate = node.state == NodeState::kLeft && !has_departed(node);
  log(node,
      fmt::format("node_{}", is_duplicate ? "named_twice" : name_of(node.state)),
      node.state_reason);
  notify(node);
}

}  // namespace gradmill::coordinator::sched
