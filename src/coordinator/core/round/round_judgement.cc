// What the books of a round tell: whom a task may go to, what is late, and what has no hope.
#include <algorithm>
#include <chrono>
#include <string>

#include "coordinator/core/round/round.h"

namespace gradmill::coordinator {
namespace {

// Failures of a shard that end the job once every node that is hoped for has failed at it.
constexpr std::size_t kFailuresMax = 4;
// Processes that a shard ended, on at least two nodes, that end the job.
constexpr std::size_t kDeathsMax = 4;
// Failures, or begun tasks that a node took with it or gave back, that end the job whatever the
// nodes: so many that they are no accident, and a job must not go on for ever.
constexpr std::size_t kTriesMax = 16;
// An offer is late when it takes so many times the median of the shards done, and at least this.
constexpr double kLateFactor = 2;
constexpr std::chrono::seconds kLateMin{1};
// Its task is copied once this share of the shards is done.
constexpr double kCopyShare = 0.75;

}  // namespace

bool Round::wants(NodeId node) const {
  if (too_small_.contains(node)) {
    return false;
  }
  return pending_.size() > restricted_.size() ||
         std::any_of(restricted_.begin(), restricted_.end(), [&](std::uint32_t shard) {
           return !task(shard).refused_by.contains(node) && !task(shard).diverged_on.contains(node);
         });
}

std::set<NodeId> Round::closed_to(std::uint32_t shard) const {
  std::set<NodeId> nodes = task(shard).refused_by;
  nodes.insert(task(shard).diverged_on.begin(), task(shard).diverged_on.end());
  for (const auto& [node, why] : too_small_) {
    nodes.insert(node);
  }
  return nodes;
}

bool Round::diverged(std::uint32_t shard, const NodeRegistry& nodes) const {
  const std::set<NodeId>& said = task(shard).diverged_on;
  if (said.empty()) {
    return false;
  }
  std::set<NodeId> alive = nodes.alive();
  std::erase_if(alive, [&](NodeId node) { return too_small_.contains(node); });
  const bool everywhere = std::includes(said.begin(), said.end(), alive.begin(), alive.end());
  return nodes.count_nodes(said) >= 2 || everywhere;
}

std::set<NodeId> Round::closed_to(std::uint32_t shard, const NodeRegistry& nodes) const {
  std::set<NodeId> closed = closed_to(shard);
  const std::vector<NodeId>& died_on = task(shard).died_on;
  if (died_on.size() < kDeathsMax) {
    return closed;
  }
  std::set<NodeId> stricter = closed;
  stricter.insert(died_on.begin(), died_on.end());
  return std::ranges::includes(stricter, nodes.alive()) ? closed : stricter;
}

std::optional<EndReason> Round::hopeless(std::uint32_t shard,
                                         const std::string& name,
                                         const std::set<NodeId>& hoped_for,
                                         const NodeRegistry& nodes) const {
  const Task& task = this->task(shard);
  const std::size_t dead = nodes.count_nodes({task.died_on.begin(), task.died_on.end()});
  if (task.died_on.size() >= kDeathsMax && dead >= 2) {
    return EndReason{"poison_shard",
                     name + " crashed " + std::to_string(task.died_on.size()) + " processes on " +
                         std::to_string(dead) + " nodes, most recently on " +
                         nodes.at(task.died_on.back()).address.text() + "; see the nodes' logs"};
  }
  const std::size_t begun = task.died_on.size() + task.given_back;
  if (begun >= kTriesMax) {
    return EndReason{"shard_failed",
                     name + " was started " + std::to_string(begun) +
                         " times without a result, most recently on " +
                         nodes.at(task.node).address.text()};
  }
  std::set<NodeId> failed(task.failed_on.begin(), task.failed_on.end());
  failed.insert(task.diverged_on.begin(), task.diverged_on.end());
  const bool everywhere = std::ranges::includes(failed, hoped_for);
  if ((task.failed_on.size() >= kFailuresMax && everywhere) || task.failed_on.size() >= kTriesMax) {
    return EndReason{"shard_failed",
                     name + " failed " + std::to_string(task.failed_on.size()) +
                         " times, most recently on " + task.last_failure};
  }
  return std::nullopt;
}

std::optional<Duration> Round::late_after() const {
  if (done_ == 0) {
    return std::nullopt;
  }
  const std::chrono::duration<double> late(kLateFactor * seconds_.value());
  return std::max<Duration>(kLateMin, std::chrono::ceil<Duration>(late));
}

std::optional<Duration> Round::copied_after() const {
  const double share = static_cast<double>(done_) / static_cast<double>(size());
  return share < kCopyShare ? std::nullopt : late_after();
}

TimePoint Round::copy_due(const Aging& lease) const {
  const Task& task = this->task(lease.shard);
  const double size = rows_.value() > 0 ? static_cast<double>(task.rows) / rows_.value() : 1;
  const std::chrono::duration<double> late(kLateFactor * seconds_.value() * size);
  return std::max(task.copy_from,
                  lease.offered_at + std::max(*late_after(), std::chrono::ceil<Duration>(late)));
}

bool Round::is_single(const Task& task) {
  return task.leases.size() == 1 && task.leases.front().taken;
}

std::set<NodeId> Round::late_nodes(TimePoint now) const {
  std::set<NodeId> nodes;
  const std::optional<Duration> wait = late_after();
  for (auto next = leases_.begin();
       wait && next != leases_.end() && next->offered_at + *wait <= now;
       ++next) {
    nodes.insert(next->node);
  }
  return nodes;
}

std::optional<TimePoint> Round::next_late_node(TimePoint now) const {
  const std::optional<Duration> wait = late_after();
  for (auto next = leases_.begin(); wait && next != leases_.end(); ++next) {
    if (next->offered_at + *wait > now) {
      return next->offered_at + *wait;
    }
  }
  return std::nullopt;
}

std::vector<std::uint32_t> Round::late(TimePoint now) const {
  std::vector<std::uint32_t> shards;
  const std::optional<Duration> wait = copied_after();
  for (auto next = leases_.begin();
       wait && next != leases_.end() && next->offered_at + *wait <= now;
       ++next) {
    if (is_single(task(next->shard)) && copy_due(*next) <= now) {
      shards.push_back(next->shard);
    }
  }
  return shards;
}

std::optional<TimePoint> Round::next_late() const {
  std::optional<TimePoint> earliest;
  const std::optional<Duration> wait = copied_after();
  for (auto next = leases_.begin();
       wait && next != leases_.end() && (!earliest || next->offered_at + *wait < *earliest);
       ++next) {
    if (is_single(task(next->shard))) {
      const TimePoint due = copy_due(*next);
      earliest = earliest ? std::min(*earliest, due) : due;
    }
  }
  return earliest;
}

}  // namespace gradmill::coordinator
