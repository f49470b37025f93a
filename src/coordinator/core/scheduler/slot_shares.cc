#include "coordinator/core/scheduler/slot_shares.h"

#include <algorithm>
#include <chrono>
#include <map>

#include "base/check.h"
#include "coordinator/core/moving_average.h"

namespace gradmill::coordinator {
namespace {

// What a task is thought to cost while none was ever measured.
constexpr double kSecondsGuessed = 0.1;
// A slot stays free so long at most for the next task of a job, and no longer than the task would
// take that it is kept from.
constexpr std::chrono::seconds kAnticipation{1};
// A long task takes more than these seconds, and so many times one of the job that is awaited.
constexpr double kSecondsOfLongTask = 0.05;
constexpr double kTimesOfLongTask = 8;

double seconds(Duration duration) { return std::chrono::duration<double>(duration).count(); }

/// Whether other jobs than `job` have all slots of the node, or one of them has it drained.
bool is_held_by_others(const Node& node, const Job& job) {
  const auto is_other = [&](const TaskId& task) { return task.job != job.id; };
  return (node.drained && node.drained->job != job.number) ||
         (node.offers.size() >= node.open_slots() &&
          std::any_of(node.offers.begin(), node.offers.end(), is_other));
}

/// Those that are free, or have a task of the job.
std::size_t slots_left_to(const Job& job, const NodeRegistry& nodes, TimePoint now) {
  const auto is_own = [&](const TaskId& task) { return task.job == job.id; };
  std::size_t slots = 0;
  for (const NodeView& view : nodes.views({}, {}, now)) {
    const std::set<TaskId>& offers = nodes.at(view.id).offers;
    slots += view.slots - std::min(view.slots, view.in_flight) +
             static_cast<std::size_t>(std::count_if(offers.begin(), offers.end(), is_own));
  }
  return slots;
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

void SlotShares::set_mode(SchedulingMode mode) {
  job_nodes_.set_mode(mode);
  shares_.regroup({});
}

bool SlotShares::share_nodes_out(TimePoint now) {
  if (!job_nodes_.renew(jobs_.running(), nodes_, seconds_per_work_, now)) {
    return false;
  }
  shares_.regroup(pools_of(job_nodes_.shares()));
  return true;
}

void SlotShares::remove(const Job& job) {
  if (shares_.knows(job.number)) {
    shares_.remove(job.number);
  }
}

TaskCost SlotShares::expected_cost(const Job& job, std::uint32_t shard) const {
  const auto rows = static_cast<double>(job.work->rows_of(job, shard));
  if (job.seconds_per_row > 0) {
    return {.seconds = job.seconds_per_row * rows, .rows = rows};
  }
  const double guess = seconds_per_work_ * job.work->work_per_row() * rows;
  return {.seconds = guess > 0 ? guess : kSecondsGuessed, .rows = rows};
}

void SlotShares::begin_offer(NodeId node, const Job& job, const TaskId& task, TimePoint now) {
  nodes_.offer(node, task);
  charges_[task] = {shares_.charge(job.number, expected_cost(job, task.shard)), now};
}

void SlotShares::end_offer(NodeId node, const TaskId& task, SlotTime slot_time, TimePoint now) {
  nodes_.answered(node, task);
  const auto found = charges_.find(task);
  GRADMILL_CHECK(found != charges_.end());
  const TaskCharge& offer = found->second;
  if (slot_time == SlotTime::kUsed) {
    const double used = seconds(now - offer.offered_at);
    shares_.settle(offer.charge, {used, offer.charge.cost.rows});
    nodes_.worked(node, offer.charge.job, used, now);
  } else {
    shares_.settle(offer.charge, {});
  }
  charges_.erase(found);
}

void SlotShares::measure(
    Job& job, NodeId node, std::uint32_t shard, Duration taken, TimePoint now) {
  const auto rows = static_cast<double>(job.work->rows_of(job, shard));
  const double work = rows * job.work->work_per_row();
  nodes_.finished(node, taken, work, now);
  job.seconds_per_row = moved(job.seconds_per_row, seconds(taken) / rows);
  // A slot that was kept for the job counts as its own, or short tasks with long pauses between
  // them would have their turn for ever.
  const auto kept_slot = [&](const auto& one) {
    const bool has_worked_since = one.second->awaited_until > job.awaited_until;
    return one.second->crowded_out && !has_worked_since && awaits(*one.second, job, now);
  };
  if (std::any_of(jobs_.running().begin(), jobs_.running().end(), kept_slot)) {
    const TimePoint last_result = job.awaited_until - kAnticipation;
    static_cast<void>(
        shares_.charge(job.number, {.seconds = std::max(0.0, seconds(now - taken - last_result))}));
  }
  job.last_task_seconds = seconds(taken);
  job.awaited_until = now + kAnticipation;
  std::erase_if(awaited_, [&](JobNumber number) {
    const auto other = jobs_.running().find(number);
    return other == jobs_.running().end() || other->second->awaited_until <= now;
  });
  awaited_.insert(job.number);
  seconds_per_work_ = moved(seconds_per_work_, seconds(taken) / work);
}

bool SlotShares::awaits(const Job& job, const Job& other, TimePoint now) const {
  if (&other == &job || now >= other.awaited_until || other.move || !other.work->has_more() ||
      job_nodes_.mode() != SchedulingMode::kGlobal || !job.round || job.round->complete()) {
    return false;
  }
  const auto last = static_cast<std::uint32_t>(job.round->size() - 1);
  const double task = expected_cost(job, last).seconds;
  const double kept = seconds(now - (other.awaited_until - kAnticipation));
  return task > std::max({kSecondsOfLongTask, kTimesOfLongTask * other.last_task_seconds, kept}) &&
         shares_.precedes(other.number, job.number);
}

bool SlotShares::stands_back(const Job& job, TimePoint now) const {
  return std::any_of(awaited_.begin(), awaited_.end(), [&](JobNumber number) {
    const auto found = jobs_.running().find(number);
    if (found == jobs_.running().end()) {
      return false;
    }
    const Job& other = *found->second;
    return awaits(job, other, now) &&
           slots_left_to(other, nodes_, now) <=
               (other.priority.level > job.priority.level ? other.shard_rows.size() : 1);
  });
}

bool SlotShares::is_crowded_out(const Job& job, TimePoint now) const {
  if (!job.round || job.round->complete() || job.round->has_takers()) {
    return false;
  }
  const bool is_confined = !job_nodes_.has_displaced(job);
  for (NodeId id = 0; id < nodes_.size(); ++id) {
    const Node& node = nodes_.at(id);
    const bool is_wanted = job.round->wants(id) || node.queues.contains(job.number);
    const bool is_taken =
        is_held_by_others(node, job) || (is_confined && !job_nodes_.serves(id, job));
    if (node.state == NodeState::kAlive && is_wanted && is_taken) {
      return true;
    }
  }
  return stands_back(job, now);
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
