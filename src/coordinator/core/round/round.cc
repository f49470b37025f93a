#include "coordinator/core/round/round.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/check.h"
#include "coordinator/core/planted.h"

namespace gradmill::coordinator {
namespace {

// From a copy that came to nothing to the next one.
constexpr std::chrono::milliseconds kCopyPause{250};
// Between two retries at nodes that have failed.
constexpr std::chrono::milliseconds kRetryPauseFirst{100};
constexpr std::chrono::seconds kRetryPauseMax{10};

}  // namespace

Round::Round(std::uint32_t number,
             std::size_t shards,
             TimePoint started,
             std::uint64_t offers_before)
    : number_(number), started_(started), idle_since_(started), offers_before_(offers_before) {
  extend(shards, started);
}

const Round::Lease* Round::lease(std::uint32_t shard, std::uint64_t offer) const {
  if (!has(shard)) {
    return nullptr;
  }
  const std::vector<Lease>& leases = task(shard).leases;
  const auto found = std::find_if(
      leases.begin(), leases.end(), [&](const Lease& one) { return one.offer == offer; });
  return found == leases.end() ? nullptr : &*found;
}

void Round::queue(std::uint32_t shard, NodeId node) {
  Task& task = at(shard);
  GRADMILL_CHECK(task.place == Place::kPending);
  task.place = Place::kQueued;
  task.node = node;
  task.retried_on.reset();
  // Most often it is the first of thousands, which takes no search.
  pending_.erase(*pending_.begin() == shard ? pending_.begin() : pending_.find(shard));
  restricted_.erase(shard);
}

void Round::unqueue(std::uint32_t shard) {
  Task& task = at(shard);
  GRADMILL_CHECK(task.place == Place::kQueued);
  task.place = Place::kPending;
  pending_.insert(shard);
  keep_restricted(shard);
}

void Round::retry(std::uint32_t shard, TimePoint now) {
  Task& task = at(shard);
  GRADMILL_CHECK(task.place == Place::kQueued);
  task.retried_on = task.node;
  retry_pause_ = std::clamp<Duration>(2 * retry_pause_, kRetryPauseFirst, kRetryPauseMax);
  retries_from_ = now + retry_pause_;
}

std::uint64_t Round::offer(std::uint32_t shard, TimePoint now, std::uint64_t rows) {
  Task& task = at(shard);
  task.rows = rows;
  GRADMILL_CHECK(task.place == Place::kQueued);
  task.place = Place::kOffered;
  ++out_;
  return add_lease(shard, task.node, now);
}

std::uint64_t Round::copy(std::uint32_t shard, NodeId node, TimePoint now) {
  const Task& task = at(shard);
  GRADMILL_CHECK(task.place == Place::kOffered && task.leases.size() == 1 &&
                 task.leases.front().node != node);
  return add_lease(shard, node, now);
}

std::uint64_t Round::add_lease(std::uint32_t shard, NodeId node, TimePoint now) {
  Task& task = at(shard);
  const std::uint64_t number = offers_before_ + ++task.offers;
  const auto older = std::find_if(
      leases_.rbegin(), leases_.rend(), [&](const Aging& one) { return one.offered_at <= now; });
  const auto aging = leases_.insert(older.base(), {now, shard, node});
  task.leases.push_back({.node = node, .offer = number, .offered_at = now, .aging = aging});
  return number;
}

void Round::take(std::uint32_t shard, std::uint64_t offer) {
  if (lease(shard, offer) == nullptr) {
    return;
  }
  for (Lease& one : at(shard).leases) {
    if (one.offer == offer && !std::exchange(one.taken, true)) {
      ++taken_;
    }
  }
}

bool Round::accept(std::uint32_t shard, std::uint64_t offer, TimePoint now) {
  const Lease* const known = lease(shard, offer);
  if (known == nullptr || known->accepted) {
    return false;
  }
  take(shard, offer);
  Task& task = at(shard);
  for (Lease& one : task.leases) {
    if (one.offer == offer) {
      one.accepted = true;
      one.accepted_at = now;
    }
  }
  task.backoffs = 0;
  task.backoffs_at_home = 0;
  task.refused_by.clear();
  task.retry_at.reset();
  ++accepted_;
  return true;
}

void Round::forget_lease(const Lease& lease) {
  leases_.erase(lease.aging);
  taken_ -= lease.taken ? 1U : 0U;
  accepted_ -= lease.accepted ? 1U : 0U;
}

Round::Lease Round::end_lease(std::uint32_t shard, std::uint64_t offer, TimePoint now) {
  const Lease* const known = lease(shard, offer);
  GRADMILL_CHECK(known != nullptr);
  const Lease ended = *known;
  Task& task = at(shard);
  std::erase_if(task.leases, [&](const Lease& one) { return one.offer == offer; });
  task.node = ended.node;
  forget_lease(ended);
  if (ended.taken) {
    idle_since_ = now;
  }
  if (task.leases.empty()) {
    task.place = Place::kPending;
    --out_;
    if (!planted("lost-task")) {
      pending_.insert(shard);
    }
    keep_restricted(shard);
  } else {
    task.copy_from = now + kCopyPause;
  }
  return ended;
}

void Round::keep_restricted(std::uint32_t shard) {
  if (is_restricted(at(shard))) {
    restricted_.insert(shard);
  } else {
    restricted_.erase(shard);
  }
}

bool Round::is_alike(const Task& task) {
  return task.refused_by.empty() && task.failed_on.empty() && task.diverged_on.empty() &&
         !task.is_suspect() && !task.is_often_refused();
}

bool Round::is_restricted(const Task& task) {
  return task.place == Place::kPending && !is_alike(task);
}

void Round::refuse(std::uint32_t shard, std::uint64_t offer, TimePoint now) {
  const Lease ended = end_lease(shard, offer, now);
  Task& task = at(shard);
  // A node that first accepts and then refuses must not do so for ever.
  task.given_back += ended.accepted ? 1U : 0U;
  if (task.leases.empty()) {
    task.refused_by.insert(ended.node);
    keep_restricted(shard);
  }
}

void Round::fail(std::uint32_t shard, std::uint64_t offer, const std::string& why, TimePoint now) {
  const Lease ended = end_lease(shard, offer, now);
  if (at(shard).retried_on == ended.node) {
    retries_from_ = now + retry_pause_;
  } else {
    at(shard).failed_on.push_back(ended.node);
  }
  at(shard).retry_from = now + (now - ended.offered_at);
  at(shard).last_failure = why;
  keep_restricted(shard);
}

void Round::diverge(std::uint32_t shard, std::uint64_t offer, TimePoint now) {
  has_divergence_ = true;
  const Lease ended = end_lease(shard, offer, now);
  idle_since_ = now;  // It was tried, also if the node answered at once.
  at(shard).diverged_on.insert(ended.node);
  keep_restricted(shard);
}

void Round::lose(std::uint32_t shard, std::uint64_t offer, TimePoint now) {
  const Lease ended = end_lease(shard, offer, now);
  if (planted("lost-call-is-death") && ended.accepted) {
    at(shard).died_on.push_back(ended.node);
    return;
  }
  const auto known = in_doubt_.try_emplace({ended.node, shard}, TimePoint::max()).first;
  known->second = std::min(known->second, ended.accepted ? ended.accepted_at : TimePoint::max());
}

void Round::excuse_silence(Duration gap, TimePoint now) {
  const auto put_off = [&](TimePoint& time) { time = std::min(now, time + gap); };
  put_off(started_);
  put_off(idle_since_);
  for (Aging& lease : leases_) {
    put_off(lease.offered_at);
  }
  for (Task& task : tasks_) {
    put_off(task.added_at);
    for (Lease& lease : task.leases) {
      put_off(lease.offered_at);
    }
  }
}

void Round::survived(NodeId node) {
  in_doubt_.erase(in_doubt_.lower_bound({node, 0}), in_doubt_.lower_bound({node + 1, 0}));
}

std::vector<std::uint32_t> Round::died(NodeId node, TimePoint until) {
  std::vector<std::uint32_t> shards;
  for (auto next = in_doubt_.lower_bound({node, 0});
       next != in_doubt_.end() && next->first.first == node;
       ++next) {
    const std::uint32_t shard = next->first.second;
    if (shard < first_) {
      continue;
    }
    Task& task = at(shard);
    if (task.place != Place::kDone && task.place != Place::kSkipped) {
      ++task.ended_with;
      keep_restricted(shard);
      shards.push_back(shard);
      if (next->second <= until && next->second != TimePoint::max()) {
        task.died_on.push_back(node);
      }
    }
  }
  survived(node);
  return shards;
}

void Round::give_back(std::uint32_t shard, std::uint64_t offer, TimePoint now) {
  const Lease ended = end_lease(shard, offer, now);
  at(shard).given_back += ended.accepted ? 1U : 0U;
}

void Round::leave_to_others(std::uint32_t shard, std::uint64_t offer, TimePoint now) {
  end_lease(shard, offer, now);
}

void Round::back_off(std::uint32_t shard, TimePoint retry_at) {
  Task& task = at(shard);
  GRADMILL_CHECK(task.place == Place::kPending && !task.refused_by.empty());
  task.retry_at = retry_at;
  ++task.backoffs;
}

void Round::forgive(std::uint32_t shard) {
  Task& task = at(shard);
  task.refused_by.clear();
  task.retry_at.reset();
  keep_restricted(shard);
}

std::vector<std::uint32_t> Round::shards_done() const {
  std::vector<std::uint32_t> shards;
  for (std::uint32_t shard = first_; shard < size(); ++shard) {
    if (task(shard).place == Place::kDone) {
      shards.push_back(shard);
    }
  }
  return shards;
}

std::vector<std::uint32_t> Round::shards_missing() const {
  std::vector<std::uint32_t> shards;
  for (std::uint32_t shard = first_; skipped_ > 0 && shard < size(); ++shard) {
    if (task(shard).place == Place::kSkipped) {
      shards.push_back(shard);
    }
  }
  return shards;
}

RoundReport Round::report(const NodeRegistry& nodes, TimePoint now) const {
  RoundReport report;
  report.round = number_;
  report.seconds = std::chrono::duration<double>(now - started_).count();
  report.missing = shards_missing();
  report.tasks.reserve(done_);
  for (const std::uint32_t shard : shards_done()) {
    report.tasks.push_back(this->report(shard, nodes));
  }
  return report;
}

TaskReport Round::report(std::uint32_t shard, const NodeRegistry& nodes) const {
  const Task& task = this->task(shard);
  return {.shard = shard,
          .node = nodes.at(task.node).address.text(),
          .transfer = task.transfer_seconds,
          .compute = task.result.compute_seconds,
          .wait = task.wait_seconds,
          .epochs = task.result.epochs,
          .loss = task.result.loss,
          .offers = task.offers};
}

void Round::adopt(std::uint32_t shard, TaskResult result) {
  Task& task = at(shard);
  GRADMILL_CHECK(task.place == Place::kPending && task.offers == 0);
  seconds_.add(result.compute_seconds);
  task.result = std::move(result);
  task.place = Place::kDone;
  pending_.erase(shard);
  ++done_;
}

Verdict Round::complete(std::uint32_t shard,
                        std::uint64_t offer,
                        TaskResult result,
                        TimePoint now,
                        std::vector<Lease>& superseded) {
  // Of a task that was adopted no offer was out, so that what comes for it is stale.
  if (has(shard) && this->task(shard).place == Place::kDone && this->task(shard).offers > 0) {
    const bool same = *this->task(shard).result.delta.bytes == *result.delta.bytes;
    return same ? Verdict::kDuplicate : Verdict::kConflict;
  }
  const Lease* known = lease(shard, offer);
  if (planted("stale-attempt-accepted") && !at(shard).leases.empty()) {
    known = &at(shard).leases.front();
  }
  if (known == nullptr) {
    return Verdict::kStale;
  }
  using Seconds = std::chrono::duration<double>;
  Task& task = at(shard);
  const double taken = Seconds(now - known->offered_at).count();
  task.node = known->node;
  if (task.retried_on == task.node) {
    retry_pause_ = {};
    retries_from_ = now;
  }
  task.wait_seconds = Seconds(known->offered_at - task.added_at).count() + result.delay_seconds;
  task.transfer_seconds = std::max(0.0, taken - result.compute_seconds - result.delay_seconds);
  task.result = std::move(result);
  seconds_.add(taken);
  rows_.add(static_cast<double>(task.rows));
  for (const Lease& one : task.leases) {
    forget_lease(one);
    if (one.offer != offer) {
      superseded.push_back(one);
    }
  }
  task.leases.clear();
  idle_since_ = now;  // Whoever answered at once never said that it had begun.
  task.place = Place::kDone;
  --out_;
  ++done_;
  return Verdict::kCounted;
}

void Round::extend(std::size_t shards, TimePoint now) {
  if (complete()) {
    idle_since_ = now;
  }
  for (std::size_t added = 0; added < shards; ++added) {
    pending_.insert(pending_.end(), size());
    tasks_.emplace_back().added_at = now;
  }
  seconds_.forget_all_but_the_median();
  rows_.forget_all_but_the_median();
}

void Round::forget_before(std::uint32_t shard) {
  for (; first_ < shard; ++first_) {
    GRADMILL_CHECK(tasks_.front().place == Place::kDone);
    tasks_.pop_front();
  }
}

void Round::cut_untouched() {
  const auto untouched = [](const Task& task) {
    return task.offers == 0 && task.place == Place::kPending;
  };
  while (!tasks_.empty() && untouched(tasks_.back())) {
    tasks_.pop_back();
    pending_.erase(size());
  }
}

std::vector<std::pair<std::uint32_t, Round::Lease>> Round::skip_rest() {
  std::vector<std::pair<std::uint32_t, Lease>> ended;
  for (std::uint32_t shard = first_; shard < size(); ++shard) {
    Task& task = at(shard);
    if (task.place == Place::kDone || task.place == Place::kSkipped) {
      continue;
    }
    for (const Lease& one : task.leases) {
      forget_lease(one);
      ended.emplace_back(shard, one);
    }
    task.leases.clear();
    task.place = Place::kSkipped;
    ++skipped_;
  }
  pending_.clear();
  restricted_.clear();
  out_ = 0;
  return ended;
}

}  // namespace gradmill::coordinator
