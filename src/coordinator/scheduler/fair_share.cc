#include "coordinator/scheduler/fair_share.h"

#include <algorithm>
#include <cstdint>

namespace gradmill::coordinator::sched {
namespace {

FairQueue::FlowId slot_time_flow(const Share& share) {
  constexpr FairQueue::FlowId kRowGroup = 0;
  return share.counts_rows() ? kRowGroup : share.job;
}

}  // namespace

void FairQueue::add_weight(FlowId id, std::uint32_t weight) {
  // Fits run for seconds without taking a new slot. A newcomer must not get credit for that time.
  const auto least = std::ranges::min_element(
      flows_, {}, [](const auto& entry) { return entry.second.virtual_time; });
  if (least != flows_.end()) {
    clock_ = std::max(clock_, least->second.virtual_time);
  }
  flows_.try_emplace(id, Flow{.virtual_time = clock_}).first->second.weight += weight;
}

void FairQueue::remove_weight(FlowId id, std::uint32_t weight) {
  Flow& flow = flows_.at(id);
  flow.weight -= weight;
  if (flow.weight == 0) {
    // Otherwise a stream of one-task jobs would hold the clock still and starve the other jobs.
    clock_ = std::max(clock_, flow.virtual_time);
    flows_.erase(id);
  }
}

void FairQueue::occupy_slot(FlowId id) {
  Flow& flow = flows_.at(id);
  ++flow.slots;
  flow.latest_start = ++starts_;
  clock_ = std::max(clock_, flow.virtual_time);
}

void FairQueue::release_slot(FlowId id) { --flows_.at(id).slots; }

void FairQueue::charge(FlowId id, double service) {
  Flow& flow = flows_.at(id);
  flow.virtual_time += service / flow.weight;
}

void FairQueue::limit_credit(double service) {
  double lag = 0;
  for (const auto& [id, flow] : flows_) {
    lag = std::max(lag, service / flow.weight);
  }
  for (auto& [id, flow] : flows_) {
    flow.virtual_time = std::max(flow.virtual_time, clock_ - lag);
  }
}

FairQueue::Rank FairQueue::rank(FlowId id) const {
  const Flow& flow = flows_.at(id);
  return {flow.virtual_time, static_cast<double>(flow.slots) / flow.weight, flow.latest_start, id};
}

void FairShare::add(const Share& share) {
  Level& level = levels_[share.priority.level];
  level.seconds.add_weight(slot_time_flow(share), share.priority.weight);
  if (share.counts_rows()) {
    level.rows.add_weight(share.job, share.priority.weight);
  }
}

void FairShare::remove(const Share& share) {
  Level& level = levels_.at(share.priority.level);
  level.seconds.remove_weight(slot_time_flow(share), share.priority.weight);
  if (share.counts_rows()) {
    level.rows.remove_weight(share.job, share.priority.weight);
  }
  if (level.seconds.empty()) {
    levels_.erase(share.priority.level);
  }
}

void FairShare::occupy_slot(const Share& share, std::uint64_t rows) {
  Level& level = levels_.at(share.priority.level);
  level.seconds.occupy_slot(slot_time_flow(share));
  if (share.counts_rows()) {
    level.rows.occupy_slot(share.job);
    level.rows.charge(share.job, static_cast<double>(rows));
  }
}

void FairShare::release_slot(const Share& share, std::uint64_t refunded_rows) {
  Level& level = levels_.at(share.priority.level);
  level.seconds.release_slot(slot_time_flow(share));
  if (share.counts_rows()) {
    level.rows.release_slot(share.job);
    level.rows.charge(share.job, -static_cast<double>(refunded_rows));
  }
}

void FairShare::charge(const Share& share, double slot_seconds) {
  levels_.at(share.priority.level).seconds.charge(slot_time_flow(share), slot_seconds);
}

void FairShare::limit_credit(double slot_seconds, double rows) {
  for (auto& [priority, level] : levels_) {
    level.seconds.limit_credit(slot_seconds);
    level.rows.limit_credit(rows);
  }
}

FairShare::Rank FairShare::rank(const Share& share) const {
  const Level& level = levels_.at(share.priority.level);
  return {-share.priority.level,
          level.seconds.rank(slot_time_flow(share)),
          share.counts_rows() ? level.rows.rank(share.job) : FairQueue::Rank{}};
}

}  // namespace gradmill::coordinator::sched
