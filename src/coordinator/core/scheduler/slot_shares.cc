#include "coordinator/core/scheduler/slot_shares.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <limits>
#include <map>

#include "base/check.h"
#include "coordinator/core/moving_average.h"

namespace gradmill::coordinator {
namespace {

// What a task is thought to cost while none was ever measured.
constexpr double kSecondsGuessed = 0.1;
// Tasks that take more than so many times as long as others, or as a pause, are far longer.
constexpr double kTimesOfFarLonger = 4;
// A node is not relied on if it refuses so much more of its offers than the best one.
constexpr double kMoreRefusals = 0.05;
// A node that has failed or lost so many tasks of a job, and did none, is unfit for it once another
// node does one that failed there.
constexpr std::uint64_t kFailuresOfUnfit = 3;
// Only another try tells whether such a node has recovered.
constexpr std::chrono::seconds kUnfitByFailures{30};

double seconds(Duration duration) { return std::chrono::duration<double>(duration).count(); }

/// Whether other jobs keep `job` from the node: one has it drained, or they have tasks there while
/// it is full or drained for `job`.
bool is_held_by_others(const Node& node, const Job& job) {
  const auto is_other = [&](const TaskId& task) { return task.job != job.id; };
  return (node.drained && node.drained->job != job.number) ||
         ((node.drained || node.offers.size() >= node.open_slots()) &&
          std::any_of(node.offers.begin(), node.offers.end(), is_other));
}

/// Whether the job will have more tasks soon.
bool is_expected(const Job& job, TimePoint now) {
  return job.anticipation.is_expected(now) && !job.move && job.work->has_more();
}

/// Jobs on the same nodes compete, and no others do.
std::map<JobNumber, std::uint64_t> pools_of(const NodeShares& shares) {
  std::map<JobNumber, std::uint64_t> pools;
  for (const auto& [job, nodes] : shares) {
    pools[job] = std::uint64_t{1} + *nodes.begin();
  }
  return pools;
}

}  // namespace

void SlotShares::KeptSlots::add(const Job& job, const std::set<NodeId>& but) {
  if (for_job == nullptr) {
    *this = {.for_job = &job, .not_at = but};
  }
  std::erase_if(not_at, [&](NodeId node) { return !but.contains(node); });
}

void SlotShares::set_mode(SchedulingMode mode) {
  job_nodes_.set_mode(mode);
  shares_.regroup({});
}

void SlotShares::keeps_failing(Job& job, NodeId node, TimePoint now) {
  if (job.unfit_nodes.insert(node).second || job.unfit_until.contains(node)) {
    // A job that waits for a busy node would else use up the tries of one task at this one.
    const Duration still = now - job.anticipation.last_result().value_or(job.started_at);
    job.unfit_until[node] = now + std::max<Duration>(kUnfitByFailures, still);
  }
}

void SlotShares::forget_failures(TimePoint now) {
  for (const auto& [number, job] : jobs_.running()) {
    for (auto next = job->unfit_until.begin(); next != job->unfit_until.end();) {
      const auto [node, until] = *next++;
      if (until <= now && job->unfit_nodes.erase(node) > 0 && job->round) {
        job->round->reopen_to(node);
      }
      if (!job->unfit_nodes.contains(node)) {
        job->unfit_until.erase(node);
      }
    }
  }
}

void SlotShares::share_nodes_out(TimePoint now) {
  const auto busy = [&](const Job& job) { return busy_for(job, now); };
  // While there is no node at all, jobs keep their pools, and so their turns.
  if (job_nodes_.renew(jobs_.running(), nodes_, seconds_per_work_, busy, now) &&
      !job_nodes_.shares().empty()) {
    shares_.regroup(pools_of(job_nodes_.shares()));
  }
}

std::set<NodeId> SlotShares::busy_for(const Job& job, TimePoint now) const {
  std::set<NodeId> busy;
  bool has_new_choice = false;
  bool has_one_to_work_on = false;
  for (const NodeView& view : nodes_.views(job.unfit_nodes, {}, now)) {
    if (is_held_for_long(view.id, job, now)) {
      busy.insert(view.id);
    } else if (!nodes_.at(view.id).is_in_doubt()) {
      has_new_choice = has_new_choice || job_nodes_.is_unowned(view.id);
      has_one_to_work_on = has_one_to_work_on || job_nodes_.serves(view.id, job);
    }
  }
  if (job.anticipation.last_result() && !has_new_choice) {
    // A job that left its own busy nodes would go to and fro, and lose its turns. One that has run
    // for longer than the wait would take may wait for more slots, which may never be free else.
    const std::size_t slots = slots_of(job, now).all;
    const auto is_short_beside_run = [&](const TaskId& task) {
      return seconds_of(charges_.at(task), now) < seconds(now - job.started_at);
    };
    std::erase_if(busy, [&](NodeId id) {
      const Node& node = nodes_.at(id);
      return (job_nodes_.serves(id, job) && !has_one_to_work_on) ||
             (!job_nodes_.serves(id, job) && node.slots > slots &&
              std::ranges::any_of(node.offers, is_short_beside_run));
    });
  }
  return busy;
}

void SlotShares::add(Job& job) {
  shares_.add(job.number, job.work->kind(), job.priority);
  job.anticipation = {};
  job.guest_turn = {};
  job.unfit_nodes.clear();  // Nodes may have been started again since it last ran.
}

void SlotShares::remove(const Job& job) {
  if (shares_.knows(job.number)) {
    shares_.remove(job.number);
  }
}

TaskCost SlotShares::expected_cost(const Job& job, std::uint64_t task_rows) const {
  const auto rows = static_cast<double>(task_rows);
  if (job.seconds_per_row > 0) {
    return {.seconds = job.seconds_per_row * rows, .rows = rows};
  }
  const double guess = seconds_per_work_ * job.work->work_per_row(job) * rows;
  return {.seconds = guess > 0 ? guess : kSecondsGuessed, .rows = rows};
}

double SlotShares::seconds_of_largest_task(const Job& job) const {
  return expected_cost(job, job.work->rows_of_largest_task(job)).seconds;
}

void SlotShares::tasks_came(Job& job, TimePoint now) {
  const TimePoint pause_began = job.anticipation.last_result().value_or(now);
  const auto has_stood_back = [&](const Job& other) {
    return awaits(other, job, pause_began) && !other.round->pending().empty();
  };
  const auto has_left_slot_empty = [&](const auto& one) {
    return has_stood_back(*one.second) && slots_of(*one.second, now).free > 0;
  };
  const auto was_passed = [&](const auto& one) {
    return has_stood_back(*one.second) &&
           slots_filled(job, *one.second, std::numeric_limits<double>::max(), now) > 0;
  };
  if (nodes_.has_free_slot() && std::ranges::any_of(jobs_.running(), has_left_slot_empty) &&
      slots_of(job, now).free > 0) {
    // The slot counts as its own, or short tasks with long pauses would have their turn for ever.
    const TaskCost pause{.seconds = seconds(job.anticipation.slot_was_kept(now))};
    shares_.settle(shares_.charge(job.number, pause), pause);
  } else if (std::ranges::any_of(jobs_.running(), was_passed)) {
    // Short tasks used the slot, so that the job is not charged for it. It runs up a debt all the
    // same, or the long task that they passed would never begin.
    job.anticipation.slot_was_kept(now);
  }
  job.anticipation.tasks_came(now);
  shares_.arrived(job.number);
}

void SlotShares::begin_offer(NodeId node, Job& job, const TaskId& task, TimePoint now) {
  job.anticipation.task_began(now);
  nodes_.offer(node, task);
  const TaskCost cost = expected_cost(job, job.work->rows_of(job, task.shard));
  charges_[task] = {.charge = shares_.charge(job.number, cost),
                    .offered_at = now,
                    .is_guess = job.seconds_per_row == 0};
}

Duration SlotShares::end_offer(NodeId node, const TaskId& task, SlotTime slot_time, TimePoint now) {
  nodes_.answered(node, task);
  const auto found = charges_.find(task);
  GRADMILL_CHECK(found != charges_.end());
  const TaskCharge& offer = found->second;
  const Duration taken = now - offer.offered_at;
  if (slot_time == SlotTime::kUsed) {
    const double used = seconds(taken);
    shares_.settle(offer.charge, {used, offer.charge.cost.rows});
    nodes_.worked(node, offer.charge.job, used, now);
  } else {
    shares_.settle(offer.charge, {});
  }
  if (const auto job = jobs_.running().find(offer.charge.job); job != jobs_.running().end()) {
    job->second->guest_turn.offer_ended(task.shard,
                                        slot_time == SlotTime::kUsed ? taken : Duration{});
  }
  charges_.erase(found);
  return taken;
}

void SlotShares::excuse_silence(Duration gap, TimePoint now) {
  for (auto& [task, offer] : charges_) {
    offer.offered_at = std::min(now, offer.offered_at + gap);
  }
  for (const auto& [number, job] : jobs_.running()) {
    job->anticipation.excuse_silence(gap, now);
    job->guest_turn.excuse_silence(gap);
    for (auto& [node, pace] : job->pace_at) {
      pace.measured_at = std::min(now, pace.measured_at + gap);
    }
  }
}

void SlotShares::measure(
    Job& job, NodeId node, std::uint32_t shard, Duration taken, TimePoint now) {
  const auto rows = static_cast<double>(job.work->rows_of(job, shard));
  const double work = rows * job.work->work_per_row(job);
  nodes_.finished(node, taken, work, now);
  if (!job.round->too_small().contains(node)) {
    job.unfit_nodes.erase(node);
  }
  // A task of a few rows is mostly overhead, so each task counts by its rows.
  job.seconds_per_task = moved(job.seconds_per_task, seconds(taken));
  job.rows_per_task = moved(job.rows_per_task, rows);
  job.seconds_per_row = job.seconds_per_task / job.rows_per_task;
  job.pace_at[node] = {moved(job.pace_at[node].seconds_per_row, seconds(taken) / rows), now};
  job.anticipation.task_ended(taken, now);
  for (const NodeId other : job.round->task(shard).failed_on) {
    const NodeTally& tally = job.tallies[other];
    if (other != node && tally.tasks == 0 && tally.failed >= kFailuresOfUnfit) {
      keeps_failing(job, other, now);
    }
  }
  std::erase_if(awaited_, [&](JobNumber number) {
    const auto other = jobs_.running().find(number);
    return other == jobs_.running().end() || !other->second->anticipation.is_expected(now);
  });
  awaited_.insert(job.number);
  seconds_per_work_ = moved(seconds_per_work_, seconds(taken) / work);
}

bool SlotShares::awaits(const Job& job, const Job& other, TimePoint now) const {
  if (&other == &job || !is_expected(other, now) || !job.round || job.round->complete()) {
    return false;
  }
  // A guess may be far too high, and only a task of the job puts it right.
  if (job.seconds_per_row == 0 && other.anticipation.has_kept_slots_idle()) {
    return false;
  }
  return is_worth_a_wait(other, job, now) && job_nodes_.are_rivals(job, other) &&
         shares_.precedes(other.number, job.number);
}

bool SlotShares::is_worth_a_wait(const Job& other, const Job& job, TimePoint now) const {
  const double task = seconds_of_largest_task(job);
  double brief = seconds_of_largest_task(other);
  if (!other.round || other.round->offered() == 0) {
    brief = std::min(brief, seconds(other.anticipation.pause(now)));
  }
  return task > kTimesOfFarLonger * brief && other.anticipation.may_put_off(task, now);
}

SlotShares::Slots SlotShares::slots_of(const Job& job,
                                       const std::set<NodeId>& but,
                                       TimePoint now) const {
  Slots slots;
  for (const NodeView& view : nodes_.views(but, {}, now)) {
    if (job_nodes_.serves(view.id, job)) {
      slots.all += view.slots;
      slots.free += view.slots - std::min(view.slots, view.in_flight);
      slots.own += static_cast<std::size_t>(
          std::ranges::count(nodes_.at(view.id).offers, job.id, &TaskId::job));
    }
  }
  return slots;
}

std::size_t SlotShares::claim_of(const Job& other, const Job& job, std::size_t slots) const {
  const double at_work = std::round(other.work->rows_at_a_time(other) /
                                    static_cast<double>(other.work->rows_of_largest_task(other)));
  const double part = other.priority.level > job.priority.level ? 1 : shares_.part_of(other.number);
  return static_cast<std::size_t>(
      std::max(1.0, std::min(at_work, part * static_cast<double>(slots))));
}

double SlotShares::seconds_of(const TaskCharge& offer, TimePoint now) {
  return std::max(offer.charge.cost.seconds, seconds(now - offer.offered_at));
}

std::size_t SlotShares::slots_filled(const Job& other,
                                     const Job& job,
                                     double seconds_max,
                                     TimePoint now) const {
  const double brief = std::min(seconds_max, seconds_of_largest_task(job) / kTimesOfFarLonger);
  const auto fills = [&](const TaskId& task) {
    const TaskCharge& offer = charges_.at(task);
    return task.job != job.id && !offer.is_guess && seconds_of(offer, now) < brief &&
           shares_.knows(offer.charge.job) && shares_.precedes(job.number, offer.charge.job);
  };
  std::size_t slots = 0;
  for (const NodeView& view : nodes_.views(other.unfit_nodes, {}, now)) {
    if (job_nodes_.serves(view.id, other)) {
      slots += static_cast<std::size_t>(std::ranges::count_if(nodes_.at(view.id).offers, fills));
    }
  }
  return slots;
}

const Job& SlotShares::longest_of_group(const Job& job) const {
  const Job* longest = &job;
  if (job.work->kind() == WorkKind::kPrediction) {
    for (const auto& [number, one] : jobs_.running()) {
      if (one->work->kind() == WorkKind::kPrediction && one->priority.level == job.priority.level &&
          one->round && !one->round->pending().empty() && job_nodes_.are_rivals(job, *one) &&
          seconds_of_largest_task(*one) > seconds_of_largest_task(*longest) &&
          shares_.precedes(number, job.number)) {
        longest = one;
      }
    }
  }
  return *longest;
}

std::set<NodeId> SlotShares::unreliable_nodes(TimePoint now) const {
  const std::vector<NodeView>& views = nodes_.views({}, {}, now);
  double least = 1;
  for (const NodeView& view : views) {
    least = std::min(least, view.refusal_share);
  }
  std::set<NodeId> unreliable;
  for (const NodeView& view : views) {
    if (nodes_.at(view.id).is_in_doubt() || view.refusal_share > least + kMoreRefusals) {
      unreliable.insert(view.id);
    }
  }
  return unreliable;
}

const Job* SlotShares::who_awaits(const Job& job,
                                  const Job& other,
                                  std::optional<const Job*>& longest,
                                  TimePoint now) const {
  if (other.work->kind() == WorkKind::kTraining && other.priority.level == job.priority.level) {
    const Job& leader = longest ? **longest : *longest.emplace(&longest_of_group(job));
    if (&leader != &job && awaits(leader, other, now) && slots_of(leader, now).free > 0) {
      return &leader;
    }
  }
  return awaits(job, other, now) ? &job : nullptr;
}

SlotShares::KeptSlots SlotShares::kept_from(const Job& job, TimePoint now) const {
  KeptSlots kept;
  // Of the free slots, by the awaited jobs so far: of all, and of those at reliable nodes.
  std::size_t wanted = 0;
  std::size_t wanted_reliable = 0;
  std::optional<const Job*> longest;
  std::optional<std::set<NodeId>> unreliable;
  for (auto next = awaited_.begin(); next != awaited_.end() && !kept.are_everywhere(); ++next) {
    const auto found = jobs_.running().find(*next);
    const Job* const waiter =
        found == jobs_.running().end() ? nullptr : who_awaits(job, *found->second, longest, now);
    if (waiter == nullptr) {
      continue;
    }
    const Job& other = *found->second;
    const auto keep = [&](const std::set<NodeId>& but, std::size_t& sum) {
      const Slots slots = slots_of(other, but, now);
      const std::size_t claim = slots.all == 0 ? 0 : claim_of(other, job, slots.all);
      sum += claim - std::min(claim, slots.own);
      // A slot with a short task of a job whose turn comes later is as good as a free one.
      const double soon = kTimesOfFarLonger * seconds_of_largest_task(other);
      if (claim > slots.own && sum >= slots.free &&
          sum >= slots.free + slots_filled(other, *waiter, soon, now)) {
        kept.add(other, but);
      }
    };
    keep(other.unfit_nodes, wanted);
    if (!unreliable) {
      unreliable = unreliable_nodes(now);
    }
    if (!unreliable->empty()) {
      std::set<NodeId> but = *unreliable;
      but.insert(other.unfit_nodes.begin(), other.unfit_nodes.end());
      keep(but, wanted_reliable);
    }
  }
  return kept;
}

std::set<NodeId> SlotShares::kept_from_guest(const Job& job, TimePoint now) const {
  std::set<NodeId> kept;
  if (job.guest_turn.is_due(now)) {
    return kept;
  }
  for (const auto& [number, own] : job_nodes_.shares()) {
    const auto found = jobs_.running().find(number);
    if (found == jobs_.running().end() || job_nodes_.are_rivals(job, *found->second)) {
      continue;
    }
    const Job& owner = *found->second;
    if (owner.priority.level >= job.priority.level && is_expected(owner, now) &&
        is_worth_a_wait(owner, job, now)) {
      const Slots slots = slots_of(owner, now);
      if (claim_of(owner, job, slots.all) >= slots.own + slots.free) {
        kept.insert(own.begin(), own.end());
      }
    }
  }
  return kept;
}

bool SlotShares::is_held_for_long(NodeId node, const Job& job, TimePoint now) const {
  const auto is_long = [&](const TaskId& task) {
    if (task.job == job.id) {
      return false;
    }
    const double own =
        job.seconds_per_task > 0 ? job.seconds_per_task : seconds_of_largest_task(job);
    return seconds_of(charges_.at(task), now) > kTimesOfFarLonger * own;
  };
  const std::set<TaskId>& offers = nodes_.at(node).offers;
  return offers.size() >= nodes_.at(node).open_slots() && std::ranges::all_of(offers, is_long);
}

bool SlotShares::is_crowded_out(const Job& job, TimePoint now) const {
  if (!job.round || job.round->complete() || job.round->has_takers()) {
    return false;
  }
  const bool is_confined = !job_nodes_.has_displaced(job);
  for (NodeId id = 0; id < nodes_.size(); ++id) {
    const Node& node = nodes_.at(id);
    const bool is_wanted = job.round->wants(id) || !node.queue.empty();
    const bool is_taken =
        is_held_by_others(node, job) || (is_confined && !job_nodes_.serves(id, job));
    if (node.state == NodeState::kAlive && is_wanted && is_taken) {
      return true;
    }
  }
  return stands_back(job, now) || (!is_confined && !kept_from_guest(job, now).empty());
}

void SlotShares::check_invariants() const {
  for (const auto& [number, job] : jobs_.running()) {
    GRADMILL_CHECK(shares_.knows(number));
  }
  std::size_t offers = 0;
  for (NodeId id = 0; id < nodes_.size(); ++id) {
    offers += nodes_.at(id).offers.size();
    for (const TaskId& task : nodes_.at(id).offers) {
      GRADMILL_CHECK(charges_.contains(task));
    }
  }
  GRADMILL_CHECK(offers == charges_.size());
}

}  // namespace gradmill::coordinator
