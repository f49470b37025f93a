// Which free slots are kept for the next round of a job, and from whom.
#include <algorithm>
#include <cmath>
#include <limits>

#include "coordinator/core/scheduler/slot_shares.h"

namespace gradmill::coordinator {
namespace {

// A node is not relied on if it refuses so much more of its offers than the best one.
constexpr double kMoreRefusals = 0.05;

/// Whether the job will have more tasks soon.
bool is_expected(const Job& job, TimePoint now) {
  return job.anticipation.is_expected(now) && !job.move && job.work->has_more();
}

}  // namespace

void SlotShares::KeptSlots::add(const Job& job, const std::set<NodeId>& but) {
  if (for_job == nullptr) {
    *this = {.for_job = &job, .not_at = but};
  }
  std::erase_if(not_at, [&](NodeId node) { return !but.contains(node); });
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
    keep(other.unfit_nodes.all(), wanted);
    if (!unreliable) {
      unreliable = unreliable_nodes(now);
    }
    if (!unreliable->empty()) {
      std::set<NodeId> but = *unreliable;
      but.insert(other.unfit_nodes.all().begin(), other.unfit_nodes.all().end());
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

std::size_t SlotShares::claim_of(const Job& other, const Job& job, std::size_t slots) const {
  const double at_work = std::round(other.work->rows_at_a_time(other) /
                                    static_cast<double>(other.work->rows_of_largest_task(other)));
  const double part = other.priority.level > job.priority.level ? 1 : shares_.part_of(other.number);
  return static_cast<std::size_t>(
      std::max(1.0, std::min(at_work, part * static_cast<double>(slots))));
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
  for (const NodeView& view : nodes_.views(other.unfit_nodes.all(), {}, now)) {
    if (job_nodes_.serves(view.id, other)) {
      slots += static_cast<std::size_t>(std::ranges::count_if(nodes_.at(view.id).offers, fills));
    }
  }
  return slots;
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

}  // namespace gradmill::coordinator
