#include "coordinator/core/nodes/node_registry.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/check.h"
#include "coordinator/core/moving_average.h"
#include "coordinator/core/planted.h"
#include "ml/kernel/kernels.h"

namespace gradmill::coordinator {
namespace {

constexpr std::chrono::milliseconds kAsideFirst{100};
constexpr std::chrono::seconds kAsideMax{5};
constexpr std::chrono::milliseconds kRefusalPauseFirst{50};
constexpr std::chrono::seconds kRefusalPauseMax{1};
// A node with offers that are not answered is not forgotten yet.
constexpr std::chrono::seconds kForgetRetry{1};

/// `from` + `wait`; nothing if the wait is for ever.
std::optional<TimePoint> after(TimePoint from, Duration wait) {
  return wait == Duration::max() ? std::nullopt : std::optional(from + wait);
}

/// Adds the id, or takes it out if it is there.
void toggle(std::set<NodeId>& ids, NodeId id) {
  if (const auto [place, is_new] = ids.insert(id); !is_new) {
    ids.erase(place);
  }
}

}  // namespace

NodeId NodeRegistry::add(const Address& address, NodeSource source, TimePoint now) {
  const auto id = static_cast<NodeId>(nodes_.size());
  Node& node = nodes_.emplace_back();
  node.address = address;
  node.origin = id;
  node.source = source;
  node.member_since = now;
  if (source == NodeSource::kAdded) {
    node.added_at = now;
  }
  if (const auto due = after(now, detection_.forget_after); due && source != NodeSource::kListed) {
    expect_judgement(*due);
  }
  const bool is_new = members_.try_emplace(address, id).second;
  GRADMILL_CHECK(is_new);
  return id;
}

std::optional<NodeId> NodeRegistry::find(const Address& address) const {
  const auto found = members_.find(address);
  return found == members_.end() ? std::nullopt : std::optional(found->second);
}

void NodeRegistry::up(NodeId id, const Heartbeat& beat, TimePoint now) {
  Node& node = nodes_.at(id);
  const bool same = node.hello.incarnation == beat.hello.incarnation;
  const bool was_doubted = node.state == NodeState::kSuspect || node.state == NodeState::kFailed;
  if (same && was_doubted && node.heard_at && node.hello.kernel_id == ml::kernel_id()) {
    ++node.false_suspicions;
  }
  if (!same) {
    node.busy_until = {};
    node.refusals_in_a_row = 0;
  }
  set_incarnation(id, beat.hello.incarnation);
  node.first_name.reset();
  node.foreign = false;
  node.hello = beat.hello;
  node.slots = std::max(1U, beat.hello.slots - std::min(beat.hello.slots, beat.slots_of_others));
  node.uptime = beat.uptime;
  node.heard_at = now;
  node.gone = false;
  node.missed_since_heard = false;
  node.missed_in_advance = false;
  if (node.removed) {
    if (node.removed_incarnation.empty()) {
      node.removed_incarnation = beat.hello.incarnation;
    }
    node.state = NodeState::kLeft;
  } else if (beat.leaving) {
    node.state = NodeState::kLeft;
    node.trouble = "is leaving";
    node.sound_at = now;
  } else if (beat.hello.kernel_id != ml::kernel_id()) {
    node.state = NodeState::kFailed;
    node.trouble = "its kernel '" + beat.hello.kernel_id + "' may not be bit-identical to '" +
                   ml::kernel_id() + "'";
  } else if (const std::optional<NodeId> first = first_name_of(id)) {
    node.first_name = first;
    node.state = planted("two-names-both-work") ? NodeState::kAlive : NodeState::kLeft;
    node.trouble = other_name_in_words(node);
  } else {
    node.state = NodeState::kAlive;
    node.trouble.clear();
    node.sound_at = now;
  }
  if (const auto due = after(now, std::min(detection_.suspect_after, detection_.failed_after))) {
    expect_judgement(*due);
  }
  refresh(id);
}

void NodeRegistry::count_missed(Node& node) {
  node.missed_since_heard = true;
  if (!std::exchange(node.missed_in_advance, false)) {
    ++node.heartbeats_missed;
  }
}

void NodeRegistry::down(NodeId id, const std::string& why) {
  Node& node = nodes_.at(id);
  node.foreign = false;
  count_missed(node);
  node.gone = true;
  if (node.removed) {
    node.state = NodeState::kLeft;
  } else if (node.state == NodeState::kLeft && !node.first_name) {
    node.trouble = "has left";
  } else {
    node.state = NodeState::kFailed;
    node.trouble = why;
  }
  if (const auto due = after(node.heard_at.value_or(node.member_since), detection_.forget_after)) {
    expect_judgement(*due);
  }
  refresh(id);
}

void NodeRegistry::missed(NodeId id, const std::string& why) {
  Node& node = nodes_.at(id);
  count_missed(node);
  if (node.state != NodeState::kAlive && node.state != NodeState::kLeft) {
    node.trouble = why;
  }
}

void NodeRegistry::excuse_silence(Duration gap, TimePoint now) {
  for (Node& node : nodes_) {
    if (node.heard_at && (node.is_expected() || node.is_finishing())) {
      node.heard_at = std::min(now, *node.heard_at + gap);
    }
    if (node.sound_at) {
      node.sound_at = std::min(now, *node.sound_at + gap);
    }
  }
}

std::vector<NodeId> NodeRegistry::judge_silence(TimePoint now, std::vector<NodeId>& forgotten) {
  std::vector<NodeId> failed;
  next_judgement_.reset();
  for (NodeId id = 0; id < nodes_.size(); ++id) {
    Node& node = nodes_[id];
    const auto passed = [&](Duration wait) {
      const std::optional<TimePoint> due = after(node.heard_at.value_or(node.member_since), wait);
      if (due && *due > now) {
        expect_judgement(*due);
      }
      return due && *due <= now;
    };
    if (node.forgotten) {
      continue;
    }
    if (node.is_expected()) {
      if (passed(detection_.failed_after)) {
        node.state = NodeState::kFailed;
        node.trouble = "has been unresponsive for too long";
        if (!node.missed_since_heard) {
          count_missed(node);
          node.missed_in_advance = true;
        }
        failed.push_back(id);
      } else if (passed(detection_.suspect_after) && node.state == NodeState::kAlive) {
        node.state = NodeState::kSuspect;
        node.trouble = "is not responding";
      }
    } else if (node.is_finishing() && passed(detection_.failed_after)) {
      failed.push_back(id);  // It stays one that has left, but its tasks go elsewhere.
    }
    const bool may_go = node.source != NodeSource::kListed && (node.gone || !node.removed);
    const bool is_over = may_go && !node.reachable() && passed(detection_.forget_after);
    if (is_over && !node.offers.empty()) {
      expect_judgement(now + kForgetRetry);
    } else if (is_over) {
      node.forgotten = true;
      node.state = NodeState::kLeft;
      members_.erase(node.address);
      set_incarnation(id, "");
      forgotten.push_back(id);
    }
    refresh(id);
  }
  return failed;
}

void NodeRegistry::expect_judgement(TimePoint at) {
  next_judgement_ = next_judgement_ ? std::min(*next_judgement_, at) : at;
}

void NodeRegistry::remove(NodeId id, TimePoint now) {
  Node& node = nodes_.at(id);
  node.removed = true;
  node.removed_incarnation = node.hello.incarnation;
  node.removed_at = now;
  if (node.source != NodeSource::kListed) {
    node.source = NodeSource::kJoined;  // Nothing else is stored of it.
  }
  node.state = NodeState::kLeft;
  node.trouble = "was removed manually";
  refresh(id);
}

void NodeRegistry::readmit(NodeId id, NodeSource source, TimePoint now) {
  Node& node = nodes_.at(id);
  node.removed = false;
  node.first_name.reset();
  node.source = node.source == NodeSource::kListed ? NodeSource::kListed : source;
  // Until its next heartbeat. What it has begun it may still finish.
  node.state = node.offers.empty() ? NodeState::kFailed : NodeState::kLeft;
  node.trouble = "has not responded yet";
  node.heard_at.reset();
  node.sound_at.reset();
  node.member_since = now;
  refresh(id);
}

void NodeRegistry::fault(NodeId id, const std::string& why, TimePoint now) {
  doubt(id, why, nodes_.at(id).faults_in_a_row, now);
}

void NodeRegistry::doubt(NodeId id,
                         const std::string& why,
                         std::uint32_t failed_before,
                         TimePoint now) {
  Node& node = nodes_.at(id);
  node.last_fault = why;
  if (node.aside_until > now) {
    return;
  }
  const auto doublings = std::min({node.faults_in_a_row, failed_before, 10U});
  const Duration pause = std::min<Duration>(kAsideMax, kAsideFirst * (1U << doublings));
  ++node.faults_in_a_row;
  node.aside_until = now + pause;
  all_usable_from_ = std::max(all_usable_from_, node.aside_until);
}

void NodeRegistry::busy(NodeId id, TimePoint until) {
  Node& node = nodes_.at(id);
  ++node.busy_in_a_row;
  node.busy_until = std::max(node.busy_until, until);
  all_usable_from_ = std::max(all_usable_from_, until);
}

void NodeRegistry::refused(NodeId id, TimePoint now) {
  Node& node = nodes_.at(id);
  if (++node.refusals_in_a_row % Node::kRefusalsPerPause == 0) {
    const std::uint32_t pauses = node.refusals_in_a_row / Node::kRefusalsPerPause;
    const Duration pause = std::min<Duration>(kRefusalPauseMax, pauses * kRefusalPauseFirst);
    node.busy_until = std::max(node.busy_until, now + pause);
    all_usable_from_ = std::max(all_usable_from_, node.busy_until);
  }
  ++node.tally.refused;
  node.works_for_others = false;
  node.refusal_share += kAverageWeight * (1 - node.refusal_share);
  refresh(id);
}

void NodeRegistry::accepted(NodeId id) {
  nodes_.at(id).busy_in_a_row = 0;
  nodes_.at(id).refusals_in_a_row = 0;
  nodes_.at(id).works_for_others = false;
}

void NodeRegistry::finished(NodeId id, Duration taken, double work, TimePoint now) {
  const double seconds = std::chrono::duration<double>(taken).count();
  Node& node = nodes_.at(id);
  ++node.tally.tasks;
  node.faults_in_a_row = 0;
  accepted(id);
  node.busy_until = {};  // The task has left room.
  node.last_fault.clear();
  node.refusal_share -= kAverageWeight * node.refusal_share;
  node.seconds_per_task = moved(node.seconds_per_task, seconds);
  node.rows_per_task = moved(node.rows_per_task, work);
  node.seconds_per_row = node.seconds_per_task / node.rows_per_task;
  node.measured_at = now;
  fading_.reset();  // No idle node seems faster than the fastest.
  refresh(id);
}

void NodeRegistry::refresh(NodeId id) {
  Node& node = nodes_[id];
  node.in_flight = static_cast<std::uint32_t>(node.queue.size() + node.offers.size());
  const bool is_ready =
      !node.queue.empty() && (node.offers.size() < node.open_slots() || planted("slots-ignored"));
  if (std::exchange(node.is_ready, is_ready) != is_ready) {
    toggle(ready_, id);
  }
  const bool is_free =
      node.state == NodeState::kAlive && !node.drained && node.in_flight < node.open_slots();
  if (std::exchange(node.is_free, is_free) != is_free) {
    toggle(free_, id);
  }
  refresh_view(id);
}

void NodeRegistry::enqueue(NodeId id, const TaskKey& task) {
  Node& node = nodes_.at(id);
  const bool is_reserved_for_front = node.reserved && node.offers.empty() && !node.queue.empty();
  const auto first = node.queue.begin() + (is_reserved_for_front ? 1 : 0);
  const bool is_last = first == node.queue.end() || node.queue.back().shard < task.shard;
  node.queue.insert(
      is_last ? node.queue.end()
              : std::ranges::upper_bound(first, node.queue.end(), task.shard, {}, &TaskKey::shard),
      task);
  refresh(id);
}

void NodeRegistry::withdraw(NodeId id, const TaskKey& task) {
  Node& node = nodes_.at(id);
  if (node.offers.empty() && node.queue.front() == task) {
    node.reserved.reset();
  }
  const std::size_t erased = std::erase(node.queue, task);
  GRADMILL_CHECK(erased == 1);
  refresh(id);
}

std::optional<NodeId> NodeRegistry::ready() const {
  return ready_.empty() ? std::nullopt : std::optional(*ready_.begin());
}

TaskKey NodeRegistry::dequeue(NodeId id) {
  Node& node = nodes_.at(id);
  GRADMILL_CHECK(node.is_ready);
  const TaskKey task = node.queue.front();
  node.queue.pop_front();
  refresh(id);
  return task;
}

std::vector<TaskKey> NodeRegistry::take_queue(NodeId id) {
  Node& node = nodes_.at(id);
  std::vector<TaskKey> tasks(node.queue.begin(), node.queue.end());
  node.queue.clear();
  if (node.offers.empty()) {
    node.reserved.reset();
  }
  refresh(id);
  return tasks;
}

void NodeRegistry::drop_queued(JobNumber job) {
  for (NodeId id = 0; id < nodes_.size(); ++id) {
    if (!nodes_[id].queue.empty() && nodes_[id].queue.front().job == job) {
      std::ignore = take_queue(id);
    }
  }
}

void NodeRegistry::reserve(NodeId id, JobNumber job) {
  GRADMILL_CHECK(nodes_.at(id).in_flight == 0);
  nodes_[id].reserved = job;
  undrain(id);
}

void NodeRegistry::drain(NodeId id, const TaskKey& task) {
  GRADMILL_CHECK(nodes_.at(id).queue.empty());
  nodes_[id].drained = task;
  draining_.insert(id);
  refresh(id);
}

void NodeRegistry::undrain(NodeId id) {
  nodes_.at(id).drained.reset();
  draining_.erase(id);
  refresh(id);
}

void NodeRegistry::offer(NodeId id, const TaskId& task) {
  const bool is_new = nodes_.at(id).offers.insert(task).second;
  GRADMILL_CHECK(is_new);
  refresh(id);
}

void NodeRegistry::answered(NodeId id, const TaskId& task) {
  const bool was_out = nodes_.at(id).offers.erase(task) == 1;
  GRADMILL_CHECK(was_out);
  if (nodes_[id].offers.empty()) {
    nodes_[id].reserved.reset();
  }
  refresh(id);
}

}  // namespace gradmill::coordinator
