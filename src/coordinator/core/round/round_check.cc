// The invariants of a round.
#include <algorithm>

#include "base/check.h"
#include "coordinator/core/round/round.h"

namespace gradmill::coordinator {

void Round::check_invariants() const {
  std::size_t done = first_;
  std::size_t skipped = 0;
  std::size_t out = 0;
  std::size_t offered = 0;
  std::size_t taken = 0;
  std::size_t accepted = 0;
  std::size_t waiting = 0;
  std::size_t restricted = 0;
  for (std::uint32_t shard = first_; shard < size(); ++shard) {
    const Task& task = this->task(shard);
    const bool pending = task.place == Place::kPending;
    done += task.place == Place::kDone ? 1U : 0U;
    skipped += task.place == Place::kSkipped ? 1U : 0U;
    out += task.leases.empty() ? 0U : 1U;
    waiting += pending ? 1U : 0U;
    restricted += is_restricted(task) ? 1U : 0U;
    for (const Lease& one : task.leases) {
      ++offered;
      taken += one.taken ? 1U : 0U;
      accepted += one.accepted ? 1U : 0U;
      GRADMILL_CHECK(one.taken || !one.accepted);
      GRADMILL_CHECK(one.aging->offered_at == one.offered_at && one.aging->shard == shard &&
                     one.aging->node == one.node);
    }
    GRADMILL_CHECK((task.place == Place::kOffered) == !task.leases.empty());
    GRADMILL_CHECK(task.leases.size() <= 1 ||
                   (task.leases.size() == 2 && task.leases[0].node != task.leases[1].node));
    GRADMILL_CHECK(!task.retry_at || !task.refused_by.empty());
    const bool has_result = task.result.delta.bytes != nullptr;
    GRADMILL_CHECK((task.place == Place::kDone) == has_result);
  }
  GRADMILL_CHECK(done == done_ && skipped == skipped_ && waiting == pending_.size());
  GRADMILL_CHECK(out == out_ && offered == leases_.size());
  GRADMILL_CHECK(taken == taken_ && accepted == accepted_);
  GRADMILL_CHECK(restricted == restricted_.size());
  for (const std::uint32_t shard : pending_) {
    GRADMILL_CHECK(has(shard) && task(shard).place == Place::kPending);
  }
  for (const std::uint32_t shard : restricted_) {
    GRADMILL_CHECK(has(shard) && is_restricted(task(shard)));
  }
  GRADMILL_CHECK(std::ranges::is_sorted(leases_, {}, &Aging::offered_at));
}

void Round::check_invariants(const std::string& job,
                             JobNumber number,
                             const NodeRegistry& nodes) const {
  std::size_t queued = 0;
  for (NodeId node = 0; node < nodes.size(); ++node) {
    for (const TaskKey& key : nodes.at(node).queue) {
      if (key.job == number) {
        ++queued;
        GRADMILL_CHECK(task(key.shard).place == Place::kQueued && task(key.shard).node == node);
      }
    }
  }
  for (std::uint32_t shard = first_; shard < size(); ++shard) {
    queued -= task(shard).place == Place::kQueued ? 1U : 0U;
    for (const Lease& one : task(shard).leases) {
      GRADMILL_CHECK(nodes.at(one.node).may_hold_leases());
      GRADMILL_CHECK(nodes.at(one.node).offers.contains(id(job, shard, one.offer)));
    }
  }
  GRADMILL_CHECK(queued == 0);
}

}  // namespace gradmill::coordinator
