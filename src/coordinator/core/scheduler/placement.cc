#include "coordinator/core/scheduler/placement.h"

#include <algorithm>
#include <chrono>
#include <deque>
#include <iterator>
#include <limits>

#include "base/check.h"
#include "coordinator/core/nodes/backoff.h"
#include "coordinator/core/planted.h"

namespace gradmill::coordinator {
namespace {

/// Those that took more than twice as long for the job's rows as the fastest that it can have. But
/// others may never leave it a fast one: no node is slow once the job has had no result from those
/// for two of its tasks at this node.
std::set<NodeId> nodes_slow_for(const Job& job,
                                const NodeRegistry& nodes,
                                const JobNodes& owners,
                                TimePoint now) {
  double least = std::numeric_limits<double>::infinity();
  for (const auto& [node, pace] : job.pace_at) {
    if (nodes.at(node).reachable() && owners.serves(node, job)) {
      least = std::min(least, pace.seconds_per_row);
    }
  }
  TimePoint last_fast{};
  for (const auto& [node, pace] : job.pace_at) {
    if (pace.seconds_per_row <= 2 * least) {
      last_fast = std::max(last_fast, pace.measured_at);
    }
  }
  const double without_fast = std::chrono::duration<double>(now - last_fast).count();
  std::set<NodeId> slow;
  for (const auto& [node, pace] : job.pace_at) {
    if (pace.seconds_per_row > 2 * least &&
        without_fast < 2 * pace.seconds_per_row * job.rows_per_task) {
      slow.insert(node);
    }
  }
  return slow;
}

}  // namespace

/// What of a job's pending tasks has not been tried yet: first the restricted ones, then the
/// others. Its displaced ones wait apart from these.
struct Placement::Waiting {
  Job* job = nullptr;
  bool is_of_displaced = false;
  std::uint32_t restricted = 0;  ///< Restricted shards below this one have been tried.
  std::uint32_t alike = 0;       ///< Likewise for the others.
};

void Placement::set_policy(std::unique_ptr<Policy> policy) {
  policy_ = std::move(policy);
  for (NodeId node = 0; node < nodes_.size(); ++node) {
    reclaim_queue(node);
  }
}

void Placement::place_tasks(TimePoint now, Actions& actions) {
  reopen_unfit_nodes(now);
  slots_.share_nodes_out(now);
  reclaim_closed_queues();
  undrain_needless(now);
  assign_pending(now, actions);
  drain_for_suspects(now);
  relieve_late_nodes(now, actions);
  for (const auto& [number, job] : jobs_.running()) {
    while (job->round && copy_straggler(*job, now, actions)) {
    }
  }
  for (const auto& [number, job] : jobs_.running()) {
    job->crowded_out = slots_.is_crowded_out(*job, now);
  }
}

void Placement::reopen_unfit_nodes(TimePoint now) {
  for (const auto& [number, job] : jobs_.running()) {
    for (const NodeId node : job->unfit_nodes.end_pauses(nodes_, now)) {
      if (job->round) {
        job->round->reopen_to(node);
      }
    }
  }
}

bool Placement::queues_ahead() const {
  return !policy_->waits_for_slots() && jobs_.running().size() == 1;
}

void Placement::assign_pending(TimePoint now, Actions& actions) {
  std::vector<Waiting> waiting;
  for (const auto& [number, job] : jobs_.running()) {
    if (job->round && job->round->queued() > 0 && jobs_.running().size() > 1 &&
        !planted("queue-stays-beside-rival")) {
      take_back_queued(*job);
    }
    if (job->round && slots_.job_nodes().has_displaced(*job)) {
      waiting.push_back({.job = job, .is_of_displaced = true});
    } else {
      job->guest_turn.pass(now);
    }
    // A copy has its turn as any task, or other jobs would never leave it a slot.
    if (job->round && (!job->round->pending().empty() ||
                       (jobs_.running().size() > 1 && !job->round->late(now).empty()))) {
      waiting.push_back({.job = job});
    }
  }
  assign_guests(waiting, now, actions);
  assign_by_turns(waiting, now, actions);
  // No slot is free, so that order does not matter: tasks back off, or get a node kept for them.
  for (Waiting& one : waiting) {
    while (assign_next(one, now)) {
    }
  }
  offer_queued(now, actions);
}

void Placement::assign_guests(std::vector<Waiting>& waiting, TimePoint now, Actions& actions) {
  const auto guests = static_cast<int>(std::ranges::count_if(waiting, &Waiting::is_of_displaced));
  for (Waiting& one : waiting) {
    GuestTurn& turn = one.job->guest_turn;
    if (one.is_of_displaced && turn.is_due(now) && !queues_ahead() && assign_next(one, now)) {
      turn.take(one.restricted - 1, guests, now);
      offer_queued(now, actions);
    }
  }
}

void Placement::assign_by_turns(std::vector<Waiting>& waiting, TimePoint now, Actions& actions) {
  // Displaced tasks come last in their priority: at others' nodes their job's turns say nothing.
  const auto is_later = [&](const Waiting& one, const Waiting& other) {
    if (one.is_of_displaced != other.is_of_displaced &&
        one.job->priority.level == other.job->priority.level) {
      return one.is_of_displaced;
    }
    return slots_.shares().precedes(other.job->number, one.job->number);
  };
  // A heap, so that hundreds of jobs that find no node do not cost a look at all others each.
  bool is_heap = false;
  while (!waiting.empty() && (queues_ahead() || nodes_.has_free_slot())) {
    if (!std::exchange(is_heap, true)) {
      std::make_heap(waiting.begin(), waiting.end(), is_later);
    }
    std::pop_heap(waiting.begin(), waiting.end(), is_later);
    if (!assign_next(waiting.back(), now) &&
        (queues_ahead() || !copy_straggler(*waiting.back().job, now, actions))) {
      waiting.pop_back();
    } else if (!queues_ahead()) {
      offer_queued(now, actions);  // What it costs decides whose turn is next.
      is_heap = false;
    }
  }
}

bool Placement::assign_next(Waiting& waiting, TimePoint now) {
  Job& job = *waiting.job;
  const std::set<std::uint32_t>& restricted = job.round->restricted();
  for (auto next = restricted.lower_bound(waiting.restricted); next != restricted.end();) {
    const std::uint32_t shard = *next++;
    waiting.restricted = shard + 1;
    if (slots_.job_nodes().is_displaced(job, shard) == waiting.is_of_displaced &&
        assign_restricted(job, shard, now)) {
      return true;
    }
  }
  if (waiting.is_of_displaced) {
    return false;
  }
  const std::set<std::uint32_t>& pending = job.round->pending();
  const auto alike = std::find_if(pending.lower_bound(waiting.alike),
                                  pending.end(),
                                  [&](std::uint32_t shard) { return !restricted.contains(shard); });
  // Nothing stands in this task's way: if it finds no node, the others will not either.
  const std::uint32_t shard = alike == pending.end() ? 0 : *alike;
  const bool is_assigned = alike != pending.end() && assign(job, shard, now);
  waiting.alike = is_assigned ? shard + 1 : job.round->size();
  return is_assigned;
}

bool Placement::assign_restricted(Job& job, std::uint32_t shard, TimePoint now) {
  Round& round = *job.round;
  if (round.task(shard).retry_at.value_or(TimePoint::max()) <= now) {
    round.forgive(shard);
  }
  if (!awaits_absent_node(job, shard, now) && assign(job, shard, now)) {
    if (round.failed_before_at(shard, round.task(shard).node) &&
        has_hope_elsewhere(job, shard, now)) {
      round.retry(shard, now);
    }
    return true;
  }
  if (retry(job, shard, now)) {
    return true;
  }
  if (!round.task(shard).refused_by.empty() && !round.task(shard).retry_at) {
    round.back_off(shard, now + backoff(round.task(shard).backoffs, jitter_));
    const auto is_own = [&](NodeId node) { return slots_.job_nodes().owns(job, node); };
    if (std::ranges::any_of(round.task(shard).refused_by, is_own)) {
      round.blame_own_nodes(shard);
    }
  }
  return false;
}

bool Placement::assign(Job& job, std::uint32_t shard, TimePoint now) {
  const Round::Task& task = job.round->task(shard);
  std::optional<NodeId> node = task.is_suspect() ? drained_for({job.number, shard}) : std::nullopt;
  if (!node && (queues_ahead() || nodes_.has_free_slot())) {
    const bool may_wait_for_node =
        !task.is_suspect() &&
        (queues_ahead() ||
         (policy_->waits_for_slots() && !slots_.stands_back(job, now) && !is_guest(job, shard)));
    node = may_wait_for_node ? pick(job, shard, now) : pick_idle(job, shard, {}, now);
  }
  if (node) {
    queue_at(job, shard, *node);
  }
  return node.has_value();
}

bool Placement::retry(Job& job, std::uint32_t shard, TimePoint now) {
  if (jobs_.running().size() < 2 || !job.round->may_retry(shard, now) || !nodes_.has_free_slot()) {
    return false;
  }
  std::set<NodeId> others = nodes_.alive();
  std::erase_if(others, [&](NodeId node) { return job.round->failed_before_at(shard, node); });
  const std::optional<NodeId> node = pick_idle(job, shard, others, now);
  if (node) {
    queue_at(job, shard, *node);
    if (!others.empty() || has_hope_elsewhere(job, shard, now)) {
      job.round->retry(shard, now);
    }
  }
  return node.has_value();
}

bool Placement::awaits_absent_node(const Job& job, std::uint32_t shard, TimePoint now) const {
  const Round& round = *job.round;
  if (round.task(shard).failed_on.empty() || round.may_retry(shard, now)) {
    return false;
  }
  const auto has_failed = [&](const NodeView& view) {
    return round.failed_before_at(shard, view.id);
  };
  return std::ranges::all_of(nodes_.views(round.closed_to(shard), {}, now), has_failed) &&
         has_hope_elsewhere(job, shard, now);
}

bool Placement::has_hope_elsewhere(const Job& job, std::uint32_t shard, TimePoint now) const {
  for (NodeId node = 0; node < nodes_.size(); ++node) {
    if (nodes_.at(node).may_be_back(patience_, now) && !job.round->failed_before_at(shard, node) &&
        !job.round->too_small().contains(node)) {
      return true;
    }
  }
  return false;
}

std::optional<NodeId> Placement::pick(const Job& job, std::uint32_t shard, TimePoint now) {
  const std::vector<NodeId>& failed_on = job.round->task(shard).failed_on;
  std::set<NodeId> closed = job.round->closed_to(shard);
  const auto ask_policy = [&] {
    Candidates candidates =
        nodes_.candidates(closed, failed_on, now, slots_.job_nodes().open_to(job, shard));
    candidates.rows_of_task =
        static_cast<double>(job.work->rows_of(job, shard)) * job.work->work_per_row(job);
    return policy_->pick(candidates, job.round->pending().size());
  };
  if (const std::optional<NodeId> node = ask_policy(); node || jobs_.running().size() < 2) {
    return node;
  }
  // The policy takes all tasks for alike. So a node may seem slow for what other jobs gave it, and
  // the one that it waits for may not be free for long.
  std::optional<NodeId> node =
      pick_idle(job, shard, nodes_slow_for(job, nodes_, slots_.job_nodes(), now), now);
  const std::size_t closed_before = closed.size();
  for (NodeId held = 0; !node && held < nodes_.size(); ++held) {
    if (slots_.is_held_for_long(held, job, now)) {
      closed.insert(held);
    }
  }
  if (closed.size() > closed_before) {
    node = ask_policy();
  }
  // For a task that has failed it matters more to be tried at another node than soon.
  return node && !job.round->failed_before_at(shard, *node) ? node : std::nullopt;
}

bool Placement::is_guest(const Job& job, std::uint32_t shard) const {
  return slots_.job_nodes().is_displaced(job, shard) && !job.round->task(shard).is_suspect();
}

void Placement::queue_at(Job& job, std::uint32_t shard, NodeId node) {
  if (job.round->task(shard).is_suspect()) {
    nodes_.reserve(node, job.number);
  }
  job.round->queue(shard, node);
  nodes_.enqueue(node, {job.number, shard});
}

void Placement::offer_queued(TimePoint now, Actions& actions) {
  while (const std::optional<NodeId> id = nodes_.ready()) {
    const TaskKey task = nodes_.dequeue(*id);
    Job& job = *jobs_.running().at(task.job);
    const std::uint64_t number =
        job.round->offer(task.shard, now, job.work->rows_of(job, task.shard));
    make_offer(job, task.shard, *id, number, now, actions);
  }
}

void Placement::make_offer(Job& job,
                           std::uint32_t shard,
                           NodeId node,
                           std::uint64_t number,
                           TimePoint now,
                           Actions& actions) {
  job.last_offer = std::max(job.last_offer, number);
  SendOffer& action = std::get<SendOffer>(actions.emplace_back(SendOffer{node, {}}));
  action.offer.id = job.round->id(job.id, shard, number);
  action.offer.job_digest = job.digest;
  action.offer.job = job.specification;
  job.work->describe(job, shard, action.offer);
  action.offer.load_rule = policy_->load_rule();
  action.offer.prompt = job.round->task(shard).ended_with > 0;
  slots_.begin_offer(node, job, action.offer.id, now);
}

std::optional<NodeId> Placement::pick_idle(const Job& job,
                                           std::uint32_t shard,
                                           const std::set<NodeId>& but,
                                           TimePoint now) {
  const SlotShares::KeptSlots kept = slots_.kept_from(job, now);
  if (kept.are_everywhere()) {
    return std::nullopt;
  }
  const Round::Task& task = job.round->task(shard);
  std::set<NodeId> closed = job.round->closed_to(shard, nodes_);
  closed.insert(but.begin(), but.end());
  const Candidates candidates =
      nodes_.candidates(closed, task.failed_on, now, slots_.job_nodes().open_to(job, shard));
  std::vector<NodeView> idle;
  std::ranges::copy_if(candidates.free, std::back_inserter(idle), [&](const NodeView& view) {
    return view.in_flight < (task.is_suspect() ? 1U : view.slots) && !kept.are_at(view.id);
  });
  if (!idle.empty() && is_guest(job, shard)) {
    const std::set<NodeId> for_owners = slots_.kept_from_guest(job, now);
    std::erase_if(idle, [&](const NodeView& view) { return for_owners.contains(view.id); });
  }
  return policy_->pick(idle, 1);
}

void Placement::relieve_late_nodes(TimePoint now, Actions& actions) {
  if (!queues_ahead() || !nodes_.has_free_slot()) {
    return;
  }
  const std::optional<Round>& round = jobs_.running().begin()->second->round;
  const std::set<NodeId> late = round ? round->late_nodes(now) : std::set<NodeId>();
  for (const NodeId node : late) {
    move_queued(node, late, now, actions);
  }
}

void Placement::move_queued(NodeId from,
                            const std::set<NodeId>& but,
                            TimePoint now,
                            Actions& actions) {
  const std::deque<TaskKey> queue = nodes_.at(from).queue;
  for (auto task = queue.rbegin(); task != queue.rend(); ++task) {
    Job& job = *jobs_.running().at(task->job);
    if (const std::optional<NodeId> idle = pick_idle(job, task->shard, but, now)) {
      nodes_.withdraw(from, *task);
      job.round->unqueue(task->shard);
      queue_at(job, task->shard, *idle);
      offer_queued(now, actions);
      note_straggler(job, task->shard, "task_moved", from, "takes over the task because ", actions);
    } else if (job.round->is_alike(task->shard)) {
      break;  // Nothing stood in this task's way, so the others will not find a node either.
    }
  }
}

bool Placement::copy_straggler(Job& job, TimePoint now, Actions& actions) {
  Round& round = *job.round;
  if (!round.pending().empty() || !nodes_.has_free_slot()) {
    return false;
  }
  for (const std::uint32_t shard : round.late(now)) {
    const Round::Task& task = round.task(shard);
    const Round::Lease late = task.leases.front();
    if (const std::optional<NodeId> node = pick_idle(job, shard, {late.node}, now)) {
      if (task.is_suspect()) {
        nodes_.reserve(*node, job.number);
      }
      make_offer(job, shard, *node, round.copy(shard, *node, now), now, actions);
      nodes_.copied(*node);
      note_straggler(
          job, shard, "straggler_copied", late.node, "runs a speculative copy because ", actions);
      return true;
    }
  }
  return false;
}

void Placement::note_straggler(const Job& job,
                               std::uint32_t shard,
                               const std::string& event,
                               NodeId late,
                               const std::string& what,
                               Actions& actions) const {
  const Round::Lease& lease = job.round->task(shard).leases.back();
  Note note;
  note.job = job.id;
  note.event.event = event;
  note.event.round = job.round->number();
  note.event.shard = shard;
  note.event.attempt = job.round->attempt_of(lease.offer);
  note.event.node = nodes_.at(lease.node).address.text();
  note.event.message = what + nodes_.at(late).address.text() + " is slow";
  actions.emplace_back(std::move(note));
}

bool Placement::holds_back(const Job& job, TimePoint now) const {
  const Round& round = *job.round;
  if (round.pending().empty() || !nodes_.has_free_slot()) {
    return false;
  }
  const bool is_confined = !slots_.job_nodes().has_displaced(job);
  const std::vector<NodeView>& views = nodes_.views({}, {}, now);
  return std::any_of(views.begin(), views.end(), [&](const NodeView& view) {
    return view.in_flight < view.slots && round.wants(view.id) &&
           (!is_confined || slots_.job_nodes().serves(view.id, job));
  });
}

bool Placement::waits_alone(const TaskKey& task) const {
  const auto job = jobs_.running().find(task.job);
  return job != jobs_.running().end() && job->second->round &&
         job->second->round->has(task.shard) &&
         job->second->round->task(task.shard).place == Round::Place::kPending &&
         job->second->round->task(task.shard).is_suspect();
}

std::optional<NodeId> Placement::drained_for(const TaskKey& task) const {
  const auto found =
      std::find_if(nodes_.draining().begin(), nodes_.draining().end(), [&](NodeId node) {
        return nodes_.at(node).drained == task && nodes_.at(node).in_flight == 0;
      });
  return found == nodes_.draining().end() ? std::nullopt : std::optional(*found);
}

void Placement::undrain_needless(TimePoint now) {
  const std::set<NodeId> draining = nodes_.draining();
  for (const NodeId node : draining) {
    const TaskKey task = *nodes_.at(node).drained;
    const bool is_needed =
        waits_alone(task) && nodes_.usable(node, now) &&
        !jobs_.running().at(task.job)->round->closed_to(task.shard, nodes_).contains(node);
    if (!is_needed) {
      nodes_.undrain(node);
    }
  }
}

void Placement::drain_for_suspects(TimePoint now) {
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
          nodes_.views(job->round->closed_to(shard, nodes_), task.failed_on, now);
      const auto least = std::min_element(
          views.begin(), views.end(), [](const NodeView& one, const NodeView& two) {
            return one.in_flight < two.in_flight;
          });
      if (least != views.end() && least->in_flight > 0) {
        nodes_.drain(least->id, {number, shard});
        break;
      }
    }
  }
}

void Placement::reclaim_queue(NodeId node) {
  for (const TaskKey& task : nodes_.take_queue(node)) {
    jobs_.running().at(task.job)->round->unqueue(task.shard);
  }
}

void Placement::reclaim_closed_queues() {
  if (slots_.job_nodes().mode() == SchedulingMode::kGlobal) {
    return;
  }
  for (NodeId node = 0; node < nodes_.size(); ++node) {
    const std::deque<TaskKey>& queue = nodes_.at(node).queue;
    const auto is_closed = [&](const TaskKey& task) {
      return !slots_.job_nodes().is_open_to(*jobs_.running().at(task.job), task.shard, node);
    };
    if (!queue.empty() &&
        !slots_.job_nodes().serves(node, *jobs_.running().at(queue.front().job)) &&
        std::ranges::any_of(queue, is_closed)) {
      reclaim_queue(node);
    }
  }
}

void Placement::take_back_queued(Job& job) {
  nodes_.drop_queued(job.number);
  for (std::uint32_t task = job.round->first(); task < job.round->size(); ++task) {
    if (job.round->task(task).place == Round::Place::kQueued) {
      job.round->unqueue(task);
    }
  }
}

void Placement::leave_alone(NodeId node, TimePoint now) {
  nodes_.busy(node, now + backoff(nodes_.at(node).busy_in_a_row, jitter_));
  reclaim_queue(node);
}

void Placement::check_invariants() const {
  for (NodeId id = 0; id < nodes_.size(); ++id) {
    const Node& node = nodes_.at(id);
    GRADMILL_CHECK(!node.reserved || node.offers.size() <= 1);
    GRADMILL_CHECK(node.queue.empty() || (node.reachable() && !node.drained && queues_ahead()));
    for (const TaskKey& task : node.queue) {
      const auto job = jobs_.running().find(task.job);
      GRADMILL_CHECK(job != jobs_.running().end() && job->second->round);
      GRADMILL_CHECK(slots_.job_nodes().is_open_to(*job->second, task.shard, id));
    }
  }
}

}  // namespace gradmill::coordinator
