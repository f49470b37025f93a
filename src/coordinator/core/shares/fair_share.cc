#include "coordinator/core/shares/fair_share.h"

#include <algorithm>

#include "base/check.h"

namespace gradmill::coordinator {

void FairShare::add(JobNumber job, WorkKind kind, const JobPriority& priority) {
  GRADMILL_CHECK(is_valid(priority));
  const auto [member, is_new] = members_.try_emplace(job, Member{kind, priority});
  GRADMILL_CHECK(is_new);
  join_tier(member->second);
}

void FairShare::remove(JobNumber job) {
  const auto found = members_.find(job);
  GRADMILL_CHECK(found != members_.end());
  leave_tier(found->second);
  members_.erase(found);
}

void FairShare::regroup(const std::map<JobNumber, std::uint64_t>& pools) {
  for (auto& [job, member] : members_) {
    const auto named = pools.find(job);
    if (const std::uint64_t pool = named == pools.end() ? 0 : named->second; pool != member.pool) {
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
  tier.weight += member.priority.weight;
  if (member.kind == WorkKind::kPrediction) {
    tier.group = std::max(tier.group, tier.served);
    tier.group_weight += member.priority.weight;
    member.time = tier.rows_served;
  } else {
    member.time = tier.served;
  }
}

void FairShare::leave_tier(const Member& member) {
  Tier& tier = tiers_.at(tier_of(member));
  tier.weight -= member.priority.weight;
  if (member.kind == WorkKind::kPrediction) {
    tier.group_weight -= member.priority.weight;
    tier.group -= member.unsettled;  // It will never be put right, and may be far too high.
    tier.group_unsettled -= member.unsettled;
  }
  if (tier.weight == 0) {
    tiers_.erase(tier_of(member));
  }
}

void FairShare::arrived(JobNumber job) {
  Member& member = members_.at(job);
  Tier& tier = tiers_.at(tier_of(member));
  if (member.kind == WorkKind::kTraining) {
    member.time = std::max(member.time, tier.rearmost);
    return;
  }
  tier.group = std::max(tier.group, tier.served);
  member.time = std::max(member.time, tier.rows_served);
}

int FairShare::rank(const Member& member) const {
  if (!member.fresh) {
    return 0;
  }
  return tiers_.at(tier_of(member)).new_in_a_row < kNewInARow ? -1 : 1;
}

double FairShare::slot_time(const Member& member) const {
  return member.kind == WorkKind::kPrediction ? tiers_.at(tier_of(member)).group : member.time;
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
  if (one.kind == two.kind && one.time != two.time) {
    return one.time < two.time;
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
  const double unsettled = is_training ? member.unsettled : tier.group_unsettled;
  const auto weight = static_cast<double>(is_training ? member.priority.weight : tier.group_weight);
  const double start = slot_time(member) - unsettled;
  tier.served = std::max(tier.served, start);
  tier.rearmost = std::max(tier.rearmost, start - expected.seconds / weight / 2);
  tier.new_in_a_row = member.fresh ? std::min(tier.new_in_a_row + 1, kNewInARow) : 0;
  member.fresh = false;
  const Charge charge{job, weight, expected, member.membership};
  member.unsettled += expected.seconds / weight;
  if (is_training) {
    member.time += expected.seconds / weight;
    return charge;
  }
  tier.group += expected.seconds / weight;
  tier.group_unsettled += expected.seconds / weight;
  tier.rows_served = std::max(tier.rows_served, member.time);
  member.time += expected.rows / member.priority.weight;
  return charge;
}

void FairShare::settle(const Charge& charge, const TaskCost& cost) {
  const auto found = members_.find(charge.job);
  if (found == members_.end() || charge.membership != found->second.membership) {
    return;
  }
  Member& member = found->second;
  const double seconds = (cost.seconds - charge.cost.seconds) / charge.weight;
  member.unsettled -= charge.cost.seconds / charge.weight;
  if (member.kind == WorkKind::kTraining) {
    member.time += seconds;
    return;
  }
  Tier& tier = tiers_.at(tier_of(member));
  tier.group += seconds;
  tier.group_unsettled -= charge.cost.seconds / charge.weight;
  member.time += (cost.rows - charge.cost.rows) / member.priority.weight;
}

}  // namespace gradmill::coordinator
