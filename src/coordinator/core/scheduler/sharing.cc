// How jobs share the slots of the nodes, and keep out of each other's way.
#include <algorithm>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/check.h"
#include "coordinator/core/job/job_note.h"
#include "coordinator/core/moving_average.h"
#include "coordinator/core/planted.h"
#include "coordinator/core/scheduler/scheduler.h"

namespace gradmill::coordinator {
namespace {

// What a task is thought to cost while none was ever measured.
constexpr double kSecondsGuessed = 0.1;
// A client that found no room asks again within a second or two, and then sends piece after piece.
constexpr std::chrono::seconds kNewcomerSilence{20};
// A slot stays free so long at most for the next task of a job. A task that takes longer, and so
// many times that job's, is a long one.
constexpr std::chrono::seconds kAnticipation{1};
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

Actions Scheduler::set_scheduling(SchedulingMode mode, TimePoint now) {
  Actions actions;
  if (mode != job_nodes_.mode()) {
    job_nodes_.set_mode(mode);
    if (!planted("mode-not-durable")) {
      save(SchedulingSet{mode}, actions);
    }
    shares_.regroup({});
    for (NodeId node = 0; node < nodes_.size(); ++node) {
      reclaim_queue(node);
    }
    Note note;
    note.event.event = "scheduling_changed";
    note.event.message = "scheduling is " + std::string(name_of(mode));
    actions.emplace_back(std::move(note));
  }
  dispatch(now, actions);
  return actions;
}

void Scheduler::share_nodes_out(TimePoint now) {
  if (!job_nodes_.renew(jobs_.running(), nodes_, seconds_per_work_, now)) {
    return;
  }
  shares_.regroup(pools_of(job_nodes_.shares()));
  if (!planted("foreign-queue-stays")) {
    take_back_foreign();
  }
}

void Scheduler::take_back_foreign() {
  for (NodeId node = 0; node < nodes_.size(); ++node) {
    const std::map<JobNumber, std::deque<std::uint32_t>> queues = nodes_.at(node).queues;
    for (const auto& [number, queue] : queues) {
      Job& job = *jobs_.running().at(number);
      for (const std::uint32_t shard : queue) {
        if (!job_nodes_.is_open_to(job, shard, node)) {
          nodes_.withdraw(node, {number, shard});
          job.round->unqueue(shard);
        }
      }
    }
  }
}

TaskCost Scheduler::expected_cost(const Job& job, std::uint32_t shard) const {
  const auto rows = static_cast<double>(job.work->rows_of(job, shard));
  if (job.seconds_per_row > 0) {
    return {.seconds = job.seconds_per_row * rows, .rows = rows};
  }
  const double guess = seconds_per_work_ * job.work->work_per_row() * rows;
  return {.seconds = guess > 0 ? guess : kSecondsGuessed, .rows = rows};
}

void Scheduler::end_offer(NodeId node, const TaskId& task, SlotTime slot_time, TimePoint now) {
  nodes_.answered(node, task);
  const auto found = charges_.find(task);
  GRADMILL_CHECK(found != charges_.end());
  const TaskCharge& bill = found->second;
  if (slot_time == SlotTime::kUsed) {
    const double used = seconds(now - bill.offered_at);
    shares_.settle(bill.charge, {used, bill.charge.cost.rows});
    nodes_.worked(node, bill.charge.job, used, now);
  } else {
    shares_.settle(bill.charge, {});
  }
  charges_.erase(found);
}

void Scheduler::measure(Job& job, NodeId node, std::uint32_t shard, Duration taken, TimePoint now) {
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

bool Scheduler::awaits(const Job& job, const Job& other, TimePoint now) const {
  if (&other == &job || now >= other.awaited_until || other.move || !other.work->has_more() ||
      job_nodes_.mode() != SchedulingMode::kGlobal || !job.round || job.round->complete()) {
    return false;
  }
  const auto last = static_cast<std::uint32_t>(job.round->size() - 1);
  return expected_cost(job, last).seconds >
             std::max(seconds(kAnticipation), kTimesOfLongTask * other.last_task_seconds) &&
         shares_.precedes(other.number, job.number);
}

bool Scheduler::stands_back(const Job& job, TimePoint now) const {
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

bool Scheduler::is_crowded_out(const Job& job, TimePoint now) const {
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

void Scheduler::end_turns(TimePoint now, Actions& actions) {
  while (Job* const job = next_to_yield(now)) {
    yield(*job, now, actions);
  }
}

void Scheduler::yield(Job& job, TimePoint now, Actions& actions) {
  actions.emplace_back(
      job_note(job,
               "turn_over",
               has_had_turn(job, now)
                   ? "has run for long while others wait; goes on behind them in line"
                   : "makes room in memory for a more urgent job; goes on behind it in line"));
  begin_move(job, {JobState::kPending, {}, true}, now, actions);
}

Job* Scheduler::next_to_yield(TimePoint now) const {
  if (jobs_.line().empty()) {
    return nullptr;
  }
  Job* longest = nullptr;
  for (const auto& [number, job] : jobs_.running()) {
    if (has_had_turn(*job, now) && (longest == nullptr || job->started_at < longest->started_at) &&
        jobs_.is_place_wanted(job->priority.level, options_.running_jobs_max) &&
        first_to_get_room(*job) == nullptr) {
      longest = job;
    }
  }
  return longest;
}

bool Scheduler::has_had_turn(const Job& job, TimePoint now) const {
  return now - job.started_at >= options_.turn && !job.move &&
         job.work->has_had_turn(job.done_before, options_.turn_rounds);
}

bool Scheduler::gives_room_to(const Job& job, std::int32_t priority, TimePoint now) const {
  return job.priority.level < priority ||
         (job.priority.level == priority && has_had_turn(job, now));
}

void Scheduler::make_room_for(std::int32_t priority, TimePoint now, Actions& actions) {
  const auto rank = [](const Job& job) { return std::pair(job.priority.level, job.started_at); };
  Job* first = nullptr;
  for (const auto& [number, job] : jobs_.running()) {
    if (job->move) {
      return;  // Its room may be enough.
    }
    if (gives_room_to(*job, priority, now) && (first == nullptr || rank(*job) < rank(*first))) {
      first = job;
    }
  }
  if (first != nullptr) {
    yield(*first, now, actions);
  }
}

Actions Scheduler::data_found_no_room(const std::string& id, TimePoint now) {
  Actions actions;
  if (Job* const job = jobs_.running(id); job != nullptr && !job->has_data) {
    job->lacks_room = true;
    job->gets_next_room = can_get_room(*job, now);
    if (job->gets_next_room) {
      make_room_for(job->priority.level, now, actions);
    }
  }
  dispatch(now, actions);
  return actions;
}

bool Scheduler::can_get_room(const Job& job, TimePoint now) const {
  return fit_beside(job.specification->blobs(), [&](const Job& other) {
    return other.priority.level > job.priority.level ||
           (other.has_data && !other.move && other.started_at <= job.started_at &&
            !gives_room_to(other, job.priority.level, now));
  });
}

bool Scheduler::fit_beside(const std::vector<BlobRef>& blobs,
                           const std::function<bool(const Job&)>& keeps_room) const {
  std::set<BlobRef> all(blobs.begin(), blobs.end());
  for (const auto& [number, job] : jobs_.running()) {
    if (keeps_room(*job)) {
      const std::vector<BlobRef> more = job->specification->blobs();
      all.insert(more.begin(), more.end());
    }
  }
  std::uint64_t bytes = 0;
  for (const BlobRef& blob : all) {
    bytes += std::min(blob.bytes, UINT64_MAX - bytes);
  }
  return bytes <= options_.data_bytes_max;
}

Actions Scheduler::newcomer_found_no_room(const std::vector<BlobRef>& blobs,
                                          std::int32_t priority,
                                          TimePoint now) {
  Actions actions;
  if (fit_beside(blobs,
                 [&](const Job& job) { return !job.move && !gives_room_to(job, priority, now); })) {
    std::erase_if(newcomers_, [&](const Newcomer& one) {
      return now >= one.until || (one.priority == priority && one.blobs == blobs);
    });
    newcomers_.push_back({priority, blobs, now + kNewcomerSilence});
    make_room_for(priority, now, actions);
  }
  dispatch(now, actions);
  return actions;
}

void Scheduler::newcomer_goes_on(const BlobRef& blob, TimePoint now) {
  for (Newcomer& one : newcomers_) {
    if (now < one.until && std::find(one.blobs.begin(), one.blobs.end(), blob) != one.blobs.end()) {
      one.until = now + kNewcomerSilence;
    }
  }
}

void Scheduler::newcomer_came(const Job& job) {
  std::erase_if(newcomers_,
                [&](const Newcomer& one) { return one.priority <= job.priority.level; });
}

bool Scheduler::is_behind_newcomer(const Job& job, TimePoint now) const {
  return std::any_of(newcomers_.begin(), newcomers_.end(), [&](const Newcomer& one) {
    return now < one.until && job.priority.level <= one.priority;
  });
}

const Job* Scheduler::first_to_get_room(const Job& next) const {
  const auto first =
      std::find_if(jobs_.running().begin(), jobs_.running().end(), [&](const auto& one) {
        return one.second->gets_next_room && one.second->priority.level >= next.priority.level;
      });
  return first == jobs_.running().end() ? nullptr : first->second;
}

bool Scheduler::waits_alone(const TaskKey& task) const {
  const auto job = jobs_.running().find(task.job);
  return job != jobs_.running().end() && job->second->round &&
         job->second->round->has(task.shard) &&
         job->second->round->task(task.shard).place == Round::Place::kPending &&
         job->second->round->task(task.shard).is_suspect();
}

std::optional<NodeId> Scheduler::drained_for(const TaskKey& task) const {
  const auto found =
      std::find_if(nodes_.draining().begin(), nodes_.draining().end(), [&](NodeId node) {
        return nodes_.at(node).drained == task && nodes_.at(node).in_flight == 0;
      });
  return found == nodes_.draining().end() ? std::nullopt : std::optional(*found);
}

void Scheduler::undrain_needless(TimePoint now) {
  const std::set<NodeId> draining = nodes_.draining();
  for (const NodeId node : draining) {
    const TaskKey task = *nodes_.at(node).drained;
    const bool is_needed =
        waits_alone(task) && nodes_.usable(node, now) &&
        !jobs_.running().at(task.job)->round->closed_to(task.shard).contains(node);
    if (!is_needed) {
      nodes_.undrain(node);
    }
  }
}

bool Scheduler::drain_for_suspects(TimePoint now) {
  bool is_pending_again = false;
  for (const auto& [number, job] : jobs_.running()) {
    const auto has_one = [&, job = number](NodeId node) {
      return nodes_.at(node).drained->job == job;
    };
    if (jobs_.running().size() < 2 || !job->round ||
        std::any_of(nodes_.draining().begin(), nodes_.draining().end(), has_one)) {
      continue;
    }
    for (const std::uint32_t shard : job->round->restricted()) {
      const Round::Task& task = job->round->task(shard);
      if (!task.is_suspect()) {
        continue;
      }
      const std::vector<NodeView>& views =
          nodes_.views(job->round->closed_to(shard), task.failed_on, now);
      const auto least = std::min_element(
          views.begin(), views.end(), [](const NodeView& one, const NodeView& two) {
            return one.in_flight < two.in_flight;
          });
      if (least != views.end() && least->in_flight > 0) {
        const NodeId node = least->id;
        is_pending_again = is_pending_again || nodes_.at(node).queued > 0;
        reclaim_queue(node);
        nodes_.drain(node, {number, shard});
        break;
      }
    }
  }
  return is_pending_again;
}

}  // namespace gradmill::coordinator
