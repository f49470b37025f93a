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
// A node that has failed or lost so many tasks of a job, and did none, is unfit for it once another
// node does one that failed there.
constexpr std::uint64_t kFailuresOfUnfit = 3;

/// Whether other jobs keep `job` from the node: one has it drained, or they have tasks there while
/// it is full or drained for `job`.
bool is_held_by_others(const Node& node, const Job& job) {
  const auto is_other = [&](const TaskId& task) { return task.job != job.id; };
  return (node.drained && node.drained->job != job.number) ||
         ((node.drained || node.offers.size() >= node.open_slots()) &&
          std::any_of(node.offers.begin(), node.offers.end(), is_other));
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
  for (const NodeView& view : nodes_.views(job.unfit_nodes.all(), {}, now)) {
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
  job.unfit_nodes = {};  // Nodes may have been started again since it last ran.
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

bool SlotShares::is_free_for_group(NodeId node, const Job& job) const {
  if (job.work->kind() != WorkKind::kPrediction) {
    return false;
  }
  bool is_unfit_for_one = false;
  for (const auto& [number, other] : jobs_.running()) {
    if (other->priority.level == job.priority.level) {
      const bool is_unfit = other->unfit_nodes.contains(node);
      if (other->work->kind() == WorkKind::kPrediction) {
        is_unfit_for_one = is_unfit_for_one || is_unfit;
      } else if (!is_unfit && job_nodes_.are_rivals(job, *other)) {
        return false;
      }
    }
  }
  return is_unfit_for_one;
}

void SlotShares::begin_offer(NodeId node, Job& job, const TaskId& task, TimePoint now) {
  job.anticipation.task_began(now);
  nodes_.offer(node, task);
  const TaskCost cost = expected_cost(job, job.work->rows_of(job, task.shard));
  const bool is_free = is_free_for_group(node, job);
  charges_[task] = {.charge = shares_.charge(job.number, {is_free ? 0 : cost.seconds, cost.rows}),
                    .seconds_expected = cost.seconds,
                    .offered_at = now,
                    .is_guess = job.seconds_per_row == 0,
                    .is_free = is_free};
}

Duration SlotShares::end_offer(NodeId node, const TaskId& task, SlotTime slot_time, TimePoint now) {
  nodes_.answered(node, task);
  const auto found = charges_.find(task);
  GRADMILL_CHECK(found != charges_.end());
  const TaskCharge& offer = found->second;
  const Duration taken = now - offer.offered_at;
  if (slot_time == SlotTime::kUsed) {
    const double used = seconds(taken);
    shares_.settle(offer.charge, {offer.is_free ? 0 : used, offer.charge.cost.rows});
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
    job.unfit_nodes.forget(node);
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
      job.unfit_nodes.give_up(other, job.still_for(now), now);
    }
  }
  std::erase_if(awaited_, [&](JobNumber number) {
    const auto other = jobs_.running().find(number);
    return other == jobs_.running().end() || !other->second->anticipation.is_expected(now);
  });
  awaited_.insert(job.number);
  seconds_per_work_ = moved(seconds_per_work_, seconds(taken) / work);
}

double SlotShares::seconds_of(const TaskCharge& offer, TimePoint now) {
  return std::max(offer.seconds_expected, seconds(now - offer.offered_at));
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
