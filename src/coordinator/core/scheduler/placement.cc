#include "coordinator/core/scheduler/placement.h"

#include <algorithm>
#include <deque>
#include <map>

#include "base/check.h"
#include "coordinator/core/nodes/backoff.h"
#include "coordinator/core/planted.h"

namespace gradmill::coordinator {

/// What of a job's pending tasks has not been tried yet: first the restricted ones, then the
/// others.
struct Placement::Waiting {
  Job* job = nullptr;
  std::set<std::uint32_t>::const_iterator restricted;
  std::optional<std::set<std::uint32_t>::const_iterator> alike{};  ///< Once those are through.
  bool has_displaced = false;

  /// Displaced tasks are for nodes where the turns of their job say nothing, so they come first.
  [[nodiscard]] bool comes_first() const { return has_displaced && !alike; }
};

void Placement::place_tasks(TimePoint now, Actions& actions) {
  if (slots_.share_nodes_out(now) && !planted("foreign-queue-stays")) {
    take_back_foreign();
  }
  undrain_needless(now);
  assign_pending(now, actions);
  if (drain_for_suspects(now)) {
    assign_pending(now, actions);
  }
  relieve_late_nodes(now, actions);
  relieve_held_nodes(now, actions);
  for (const auto& [number, job] : jobs_.running()) {
    if (job->round) {
      copy_stragglers(*job, now, actions);
    }
  }
  for (const auto& [number, job] : jobs_.running()) {
    job->crowded_out = slots_.is_crowded_out(*job, now);
  }
}

void Placement::assign_pending(TimePoint now, Actions& actions) {
  std::vector<Waiting> waiting;
  for (const auto& [number, job] : jobs_.running()) {
    if (job->round && job->round->queued() > 0 && slots_.stands_back(*job, now)) {
      take_back_queued(*job);
    }
    if (job->round && !job->round->pending().empty()) {
      waiting.push_back({.job = job,
                         .restricted = job->round->restricted().begin(),
                         .has_displaced = slots_.job_nodes().has_displaced(*job)});
    }
  }
  assign_by_turns(waiting, now, actions);
  // No slot is free, so that order does not matter: tasks back off, or get a node kept for them.
  for (Waiting& one : waiting) {
    while (assign_next(one, now)) {
    }
  }
  offer_queued(now, actions);
}

void Placement::assign_by_turns(std::vector<Waiting>& waiting, TimePoint now, Actions& actions) {
  const auto is_later = [&](const Waiting& one, const Waiting& other) {
    if (one.comes_first() != other.comes_first()) {
      return other.comes_first();
    }
    return one.comes_first() ? one.job->number > other.job->number
                             : slots_.shares().precedes(other.job->number, one.job->number);
  };
  // A heap, so that hundreds of jobs that find no node do not cost a look at all others each.
  bool is_heap = false;
  while (!waiting.empty() && (!policy_->waits_for_slots() || nodes_.has_free_slot())) {
    if (!std::exchange(is_heap, true)) {
      std::make_heap(waiting.begin(), waiting.end(), is_later);
    }
    std::pop_heap(waiting.begin(), waiting.end(), is_later);
    if (!assign_next(waiting.back(), now)) {
      waiting.pop_back();
    } else if (policy_->waits_for_slots()) {
      offer_queued(now, actions);  // What it costs decides whose turn is next.
      is_heap = false;
    } else {
      std::push_heap(waiting.begin(), waiting.end(), is_later);
    }
  }
}

bool Placement::assign_next(Waiting& waiting, TimePoint now) {
  Job& job = *waiting.job;
  Round& round = *job.round;
  while (waiting.restricted != round.restricted().end()) {
    const std::uint32_t shard = *waiting.restricted++;
    if (round.task(shard).retry_at.value_or(TimePoint::max()) <= now) {
      round.forgive(shard);
    }
    if (assign(job, shard, now)) {
      return true;
    }
    if (!round.task(shard).refused_by.empty() && !round.task(shard).retry_at) {
      round.back_off(shard, now + backoff(round.task(shard).backoffs, jitter_));
    }
  }
  auto& next = waiting.alike ? *waiting.alike : waiting.alike.emplace(round.pending().begin());
  while (next != round.pending().end()) {
    const std::uint32_t shard = *next++;
    if (round.restricted().contains(shard)) {
      continue;
    }
    if (assign(job, shard, now)) {
      return true;
    }
    // Nothing stood in this task's way, so the others will not find a node either.
    next = round.pending().end();
  }
  return false;
}

bool Placement::assign(Job& job, std::uint32_t shard, TimePoint now) {
  const Round::Task& task = job.round->task(shard);
  std::optional<NodeId> node = task.is_suspect() ? drained_for({job.number, shard}) : std::nullopt;
  if (!node && policy_->waits_for_slots() && !nodes_.has_free_slot()) {
    return false;
  }
  if (!node) {
    // Left to itself, a policy may let the task wait for a long one, away from its kept slot.
    node = task.is_suspect() || slots_.stands_back(job, now) || slots_.is_awaited(job, now)
               ? pick_idle(job, shard, {}, now)
               : pick(job, shard, now);
  }
  if (node) {
    queue_at(job, shard, *node);
  }
  return node.has_value();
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
  // The policy takes all tasks for alike, and may wait for a node that is not free for long.
  const std::size_t closed_before = closed.size();
  for (NodeId node = 0; node < nodes_.size(); ++node) {
    if (slots_.is_held_for_long(node, job, now)) {
      closed.insert(node);
    }
  }
  const std::optional<NodeId> node = closed.size() > closed_before ? ask_policy() : std::nullopt;
  // For a task that has failed it matters more to be tried at another node than soon.
  return node && std::ranges::count(failed_on, *node) == 0 ? node : std::nullopt;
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
    const JobNumber turn = turn_at(*id);
    const std::uint32_t shard = nodes_.dequeue(*id, turn).value();
    Job& job = *jobs_.running().at(turn);
    make_offer(job, shard, *id, job.round->offer(shard, now), now, actions);
  }
}

JobNumber Placement::turn_at(NodeId id) const {
  const Node& node = nodes_.at(id);
  if (node.reserved) {
    return *node.reserved;  // It was there first, and runs alone.
  }
  std::vector<JobNumber> waiting;
  for (const auto& [number, queue] : node.queues) {
    if (!slots_.job_nodes().serves(id, *jobs_.running().at(number))) {
      return number;  // Displaced tasks: see Waiting.
    }
    waiting.push_back(number);
  }
  return slots_.shares().first(waiting).value();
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
  const std::optional<std::set<NodeId>> only = slots_.nodes_not_kept(job, now);
  if (only && only->empty()) {
    return std::nullopt;
  }
  const Round::Task& task = job.round->task(shard);
  std::set<NodeId> closed = job.round->closed_to(shard, nodes_);
  closed.insert(but.begin(), but.end());
  std::vector<NodeView> idle =
      nodes_.views(closed, task.failed_on, now, slots_.job_nodes().open_to(job, shard));
  const bool alone = task.is_suspect();
  std::erase_if(idle, [&](const NodeView& view) {
    return view.in_flight >= (alone ? 1U : view.slots) || (only && !only->contains(view.id));
  });
  return policy_->pick(idle, 1);
}

void Placement::relieve_late_nodes(TimePoint now, Actions& actions) {
  if (!nodes_.has_free_slot()) {
    return;
  }
  std::set<NodeId> late;
  for (const auto& [number, job] : jobs_.running()) {
    if (job->round) {
      late.merge(job->round->late_nodes(now));
    }
  }
  std::set<NodeId> but = late;
  for (NodeId node = 0; !late.empty() && node < nodes_.size(); ++node) {
    const bool is_wanted =
        std::any_of(jobs_.running().begin(), jobs_.running().end(), [&](const auto& one) {
          return one.second->round && one.second->round->wants(node) &&
                 slots_.job_nodes().serves(node, *one.second);
        });
    if (is_wanted) {
      but.insert(node);  // What waits for it comes first.
    }
  }
  for (const NodeId node : late) {
    const std::map<JobNumber, std::deque<std::uint32_t>> queues = nodes_.at(node).queues;
    for (const auto& [number, queue] : queues) {
      Job& job = *jobs_.running().at(number);
      for (const std::uint32_t shard : move_queued(job, node, but, now, actions)) {
        note_straggler(job, shard, "task_moved", node, "takes it over, since ", actions);
      }
    }
  }
}

void Placement::relieve_held_nodes(TimePoint now, Actions& actions) {
  if (policy_->waits_for_slots() || jobs_.running().size() < 2 || !nodes_.has_free_slot()) {
    return;
  }
  std::vector<std::pair<JobNumber, NodeId>> queues;
  for (NodeId node = 0; node < nodes_.size(); ++node) {
    for (const auto& [job, queue] : nodes_.at(node).queues) {
      if (slots_.is_held_for_long(node, *jobs_.running().at(job), now)) {
        queues.emplace_back(job, node);
      }
    }
  }
  std::ranges::stable_sort(queues, [&](const auto& one, const auto& other) {
    return one.first != other.first && slots_.shares().precedes(one.first, other.first);
  });
  for (const auto& [job, node] : queues) {
    if (nodes_.has_free_slot()) {
      move_queued(*jobs_.running().at(job), node, {}, now, actions);
    }
  }
}

std::vector<std::uint32_t> Placement::move_queued(
    Job& job, NodeId from, const std::set<NodeId>& but, TimePoint now, Actions& actions) {
  const std::deque<std::uint32_t> queue = nodes_.at(from).queues.at(job.number);
  std::vector<std::uint32_t> moved;
  for (auto shard = queue.rbegin(); shard != queue.rend(); ++shard) {
    if (const std::optional<NodeId> idle = pick_idle(job, *shard, but, now)) {
      nodes_.withdraw(from, {job.number, *shard});
      job.round->unqueue(*shard);
      queue_at(job, *shard, *idle);
      offer_queued(now, actions);
      moved.push_back(*shard);
    } else if (job.round->is_alike(*shard)) {
      break;  // Nothing stood in this task's way, so the others will not find a node either.
    }
  }
  return moved;
}

void Placement::copy_stragglers(Job& job, TimePoint now, Actions& actions) {
  Round& round = *job.round;
  if (!round.pending().empty() || !nodes_.has_free_slot()) {
    return;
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
      note_straggler(job, shard, "straggler_copied", late.node, "tries it too, since ", actions);
    }
  }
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
  note.event.message = what + nodes_.at(late).address.text() + " takes long";
  actions.emplace_back(std::move(note));
}

bool Placement::holds_back(const Job& job, TimePoint now) const {
  const Round& round = *job.round;
  if (round.pending().empty() || !nodes_.has_free_slot()) {
    return false;
  }
  const std::vector<NodeView>& views = nodes_.views({}, {}, now);
  return std::any_of(views.begin(), views.end(), [&](const NodeView& view) {
    return view.in_flight < view.slots && round.wants(view.id) &&
           slots_.job_nodes().serves(view.id, job);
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

bool Placement::drain_for_suspects(TimePoint now) {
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
          nodes_.views(job->round->closed_to(shard, nodes_), task.failed_on, now);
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

void Placement::reclaim_queue(NodeId node) {
  for (const TaskKey& task : nodes_.take_queue(node)) {
    jobs_.running().at(task.job)->round->unqueue(task.shard);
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

void Placement::take_back_foreign() {
  for (NodeId node = 0; node < nodes_.size(); ++node) {
    const std::map<JobNumber, std::deque<std::uint32_t>> queues = nodes_.at(node).queues;
    for (const auto& [number, queue] : queues) {
      Job& job = *jobs_.running().at(number);
      for (const std::uint32_t shard : queue) {
        if (!slots_.job_nodes().is_open_to(job, shard, node)) {
          nodes_.withdraw(node, {number, shard});
          job.round->unqueue(shard);
        }
      }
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
    GRADMILL_CHECK(node.reachable() || node.queued == 0);
    GRADMILL_CHECK(!node.reserved || node.offers.size() <= 1);
    GRADMILL_CHECK(!node.drained || node.queued == 0);
    for (const auto& [number, queue] : node.queues) {
      const auto job = jobs_.running().find(number);
      GRADMILL_CHECK(!queue.empty() && job != jobs_.running().end() && job->second->round);
      for (const std::uint32_t shard : queue) {
        GRADMILL_CHECK(slots_.job_nodes().is_open_to(*job->second, shard, id));
      }
    }
  }
}

}  // namespace gradmill::coordinator
