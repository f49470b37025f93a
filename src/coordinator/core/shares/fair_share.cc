#include "coordinator/core/shares/fair_share.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace gradmill::coordinator {
namespace {

// So much of a job's longest task is remembered after each shorter one.
constexpr double kLongestTaskKept = 0.9;

}  // namespace

void FairShare::Clock::move_up(double to, double lag) {
  if (time < to) {
    time = std::clamp(time + lag, to, to + step);
  }
}

void FairShare::add(JobNumber job, WorkKind kind, const JobPriority& priority) {
  GRADMILL_CHECK(is_valid(priority));
  const auto [member, is_new] = members_.try_emplace(job, Member{kind, priority});
  GRADMILL_CHECK(is_new);
  join_tier(member->second);
}

void FairShare::remove(JobNumber job) {
  const auto found = members_.find(job);
  GRADMILL_CHECK(found != members_.end());
  pass_lead_on(found->second);
  leave_tier(found->second);
  members_.erase(found);
}

void FairShare::regroup(const std::map<JobNumber, std::uint64_t>& pools) {
  for (auto& [job, member] : members_) {
    const auto named = pools.find(job);
    if (const std::uint64_t pool = named == pools.end() ? 0 : named->second; pool != member.pool) {
      pass_lead_on(member);
      leave_tier(member);
      member.pool = pool;
      join_tier(member);
    }
  }
}

void FairShare::join_tier(Member& member) {
  Tier& tier = tiers_[tier_of(member)];
  member.membership = ++memberships_;
  member.unsettled = 0;
  member.unsettled_rows = 0;
  member.longest_task = 0;
  member.new_ones = 0;
  tier.weight += member.priority.weight;
  if (member.kind == WorkKind::kPrediction) {
    tier.group = {std::max(tier.group_weight > 0 ? tier.group.time : 0, tier.served)};
    tier.group_weight += member.priority.weight;
    member.clock = {tier.rows_served};
  } else {
    member.clock = {tier.served};
  }
}

void FairShare::pass_lead_on(const Member& leaver) {
  Tier& tier = tiers_.at(tier_of(leaver));
  double foremost = 0;
  double foremost_by_rows = 0;
  for (const auto& [number, other] : members_) {
    if (&other != &leaver && tier_of(other) == tier_of(leaver)) {
      foremost = std::max(foremost, settled_slot_time(other));
      if (other.kind == WorkKind::kPrediction) {
        foremost_by_rows = std::max(foremost_by_rows, other.clock.time);
      }
    }
  }
  const auto pass_on = [&](double& served, double time, double limit, std::uint64_t weights) {
    const double lead = (time - served) * leaver.priority.weight / static_cast<double>(weights);
    served = std::max(served, std::min(served + lead, limit));
  };
  if (leaver.kind == WorkKind::kPrediction) {
    pass_on(tier.rows_served, leaver.clock.time, foremost_by_rows, tier.group_weight);
  }
  if (leaver.kind == WorkKind::kTraining || tier.group_weight == leaver.priority.weight) {
    pass_on(tier.served, settled_slot_time(leaver), foremost, tier.weight);
    // What is left of the lead is owed to the older jobs, as a first task is. The leaver counts as
    // new again, since it may have been its own later tasks that paid for its first one.
    const double rest = std::min(settled_slot_time(leaver) - tier.served, leaver.longest_task);
    if (rest > 0) {
      tier.owed_to_older = std::max(tier.owed_to_older, rest * leaver.priority.weight);
      tier.new_since_turn = std::max(tier.new_since_turn, leaver.new_ones);
    }
  }
}

void FairShare::leave_tier(const Member& member) {
  Tier& tier = tiers_.at(tier_of(member));
  tier.weight -= member.priority.weight;
  if (member.kind == WorkKind::kPrediction) {
    tier.group_weight -= member.priority.weight;
    tier.group.time -= member.unsettled;  // It will never be put right, and may be far too high.
    tier.group_unsettled -= member.unsettled;
  }
  if (tier.weight == 0) {
    tiers_.erase(tier_of(member));
  }
}

void FairShare::arrived(JobNumber job) {
  const Member& late = members_.at(job);
  Tier& tier = tiers_.at(tier_of(late));
  const double lag = tier.rearmost - slot_time(late);
  const double rows_lag =
      late.kind == WorkKind::kPrediction ? tier.rows_served - late.clock.time : 0;
  if (lag <= 0 && rows_lag <= 0) {
    return;
  }
  // Moved up one by one, those who are behind would take equal turns whatever their weights.
  for (auto& [number, member] : members_) {
    const bool is_training = member.kind == WorkKind::kTraining;
    if (tier_of(member) == tier_of(late) && (is_training ? lag : rows_lag) > 0) {
      member.clock.move_up(is_training ? tier.rearmost : tier.rows_served,
                           is_training ? lag : rows_lag);
    }
  }
  if (lag > 0) {
    tier.group.move_up(tier.rearmost, lag);
  }
}

int FairShare::rank(const Member& member) const {
  if (!member.fresh) {
    return 0;
  }
  return tiers_.at(tier_of(member)).new_since_turn < kNewPerTurn ? -1 : 1;
}

double FairShare::slot_time(const Member& member) const {
  return member.kind == WorkKind::kPrediction ? tiers_.at(tier_of(member)).group.time
                                              : member.clock.time;
}

double FairShare::settled_slot_time(const Member& member) const {
  const Tier& tier = tiers_.at(tier_of(member));
  return slot_time(member) -
         (member.kind == WorkKind::kPrediction ? tier.group_unsettled : member.unsettled);
}

double FairShare::longest_task(const Member& member) const {
  if (member.kind == WorkKind::kTraining) {
    return member.longest_task;
  }
  double longest = 0;
  for (const auto& [number, other] : members_) {
    if (other.kind == WorkKind::kPrediction && tier_of(other) == tier_of(member)) {
      longest = std::max(longest, other.longest_task);
    }
  }
  return longest;
}

bool FairShare::precedes(JobNumber job, JobNumber other) const {
  const Member& one = members_.at(job);
  const Member& two = members_.at(other);
  if (one.priority.level != two.priority.level) {
    return one.priority.level > two.priority.level;
  }
  if (const int a = rank(one), b = rank(two); a != b) {
    return a < b;
  }
  if (const double a = slot_time(one), b = slot_time(two); a != b) {
    return a < b;
  }
  if (one.kind == two.kind && one.clock.time != two.clock.time) {
    return one.clock.time < two.clock.time;
  }
  return job < other;
}

std::optional<JobNumber> FairShare::first(std::span<const JobNumber> waiting) const {
  const auto best = std::min_element(
      waiting.begin(), waiting.end(), [this](JobNumber a, JobNumber b) { return precedes(a, b); });
  return best == waiting.end() ? std::nullopt : std::optional(*best);
}

double FairShare::part_of(JobNumber job) const {
  const Member& member = members_.at(job);
  return member.priority.weight / static_cast<double>(tiers_.at(tier_of(member)).weight);
}

FairShare::Charge FairShare::charge(JobNumber job, const TaskCost& expected) {
  arrived(job);  // If others have passed it, that was at slots that it could not take.
  Member& member = members_.at(job);
  Tier& tier = tiers_.at(tier_of(member));
  const bool is_training = member.kind == WorkKind::kTraining;
  const auto weight = static_cast<double>(is_training ? member.priority.weight : tier.group_weight);
  const Charge charge{job, weight, expected, member.membership, member.fresh};
  if (std::exchange(member.fresh, false)) {
    tier.new_since_turn = std::min(tier.new_since_turn + 1, kNewPerTurn);
    member.new_ones = tier.new_since_turn;
  } else if (tier.owed_to_older <= expected.seconds) {
    tier.new_since_turn = 0;
    tier.owed_to_older = 0;
  } else {
    tier.owed_to_older -= expected.seconds;
  }
  const double cost = expected.seconds / weight;
  Clock& slots = is_training ? member.clock : tier.group;
  const double start = settled_slot_time(member);
  slots.time += cost;
  member.unsettled += cost;
  tier.served = std::max(tier.served, start);
  tier.rearmost = std::max(tier.rearmost, start - std::max(cost, longest_task(member)) / 2);
  if (!is_training) {
    tier.group_unsettled += cost;
    member.clock.step = expected.rows / member.priority.weight;
    member.clock.time += member.clock.step;
    member.unsettled_rows += member.clock.step;
  }
  return charge;
}

void FairShare::settle(const Charge& charge, const TaskCost& cost) {
  const auto found = members_.find(charge.job);
  if (found == members_.end() || charge.membership != found->second.membership) {
    return;
  }
  Member& member = found->second;
  Tier& tier = tiers_.at(tier_of(member));
  if (charge.is_first) {
    tier.owed_to_older = std::max(tier.owed_to_older, cost.seconds);
  }
  const bool is_training = member.kind == WorkKind::kTraining;
  Clock& slots = is_training ? member.clock : tier.group;
  const double expected = charge.cost.seconds / charge.weight;
  slots.step = cost.seconds / charge.weight;
  slots.time += slots.step - expected;
  member.longest_task = std::max(slots.step, kLongestTaskKept * member.longest_task);
  member.unsettled -= expected;
  if (!is_training) {
    tier.group_unsettled -= expected;
    // Offers that come to nothing move no time on, or those who are behind would lose their due.
    if (cost.rows > 0) {
      tier.rows_served = std::max(tier.rows_served, member.clock.time - member.unsettled_rows);
    }
    member.unsettled_rows -= charge.cost.rows / member.priority.weight;
    member.clock.time += (cost.rows - charge.cost.rows) / member.priority.weight;
  }
}

}  // namespace gradmill::coordinator
