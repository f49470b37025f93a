// What the scheduler does when nodes come, go, answer or fall silent.
#include <algorithm>
#include <utility>

#include "coordinator/core/planted.h"
#include "coordinator/core/scheduler/scheduler.h"

namespace gradmill::coordinator {
namespace {

/// An event of a node.
Note node_note(const Node& node, const std::string& event, const std::string& message) {
  Note note;
  note.event.event = event;
  note.event.warning = event != "node_alive" && event != "node_joined";
  note.event.node = node.address.text();
  note.event.message = message;
  return note;
}

std::string event_about(const Node& node) {
  return node.state == NodeState::kLeft && node.first_name && !node.removed
             ? "node_named_twice"
             : "node_" + std::string(name_of(node.state));
}

/// Whether the node's process is saved with it. The node may be taken out after a restart, before
/// it answers again, and only another process may then come back by itself.
bool keeps_process(const Node& node) { return !node.removed && node.source != NodeSource::kListed; }

}  // namespace

Actions Scheduler::add_node(const Address& address, NodeSource source, TimePoint now) {
  Actions actions;
  const std::optional<NodeId> known = nodes_.find(address);
  if (known && source == NodeSource::kAdded) {
    nodes_.want(*known, now);
  }
  if (!known) {
    admit(address, source, now, actions);
  } else if (nodes_.at(*known).removed && source == NodeSource::kAdded) {
    for (const NodeId name : nodes_.names_of(*known)) {
      if (nodes_.at(name).removed) {
        readmit(name, source, now, actions);
      }
    }
  }
  dispatch(now, actions);
  return actions;
}

Actions Scheduler::announce_node(const Address& address,
                                 const std::string& incarnation,
                                 TimePoint now) {
  Actions actions;
  const std::optional<NodeId> known = nodes_.find(address);
  const NodeId id = known ? *known : admit(address, NodeSource::kJoined, now, actions);
  const Node& node = nodes_.at(id);
  // Where nobody knows which process was taken out, it may well be this one.
  if (node.removed && !node.removed_incarnation.empty() &&
      node.removed_incarnation != incarnation) {
    readmit(id, NodeSource::kJoined, now, actions);
  } else if (node.hello.incarnation.empty() && keeps_process(node)) {
    nodes_.set_incarnation(id, incarnation);  // It may never answer at this address.
    life_.save(NodeAdded{address, node.source, incarnation}, actions);
  }
  dispatch(now, actions);
  return actions;
}

NodeId Scheduler::admit(const Address& address,
                        NodeSource source,
                        TimePoint now,
                        Actions& actions) {
  const NodeId node = nodes_.add(address, source, now);
  actions.emplace_back(WatchNode{node, address});
  if (source != NodeSource::kListed) {
    life_.save(NodeAdded{address, source}, actions);
    actions.emplace_back(node_note(nodes_.at(node), "node_joined", "joined the cluster"));
  }
  return node;
}

void Scheduler::readmit(NodeId node, NodeSource source, TimePoint now, Actions& actions) {
  nodes_.readmit(node, source, now);
  const Node& back = nodes_.at(node);
  life_.save(NodeAdded{back.address, source, keeps_process(back) ? back.hello.incarnation : ""},
             actions);
}

Actions Scheduler::remove_node(NodeId node, TimePoint now) {
  Actions actions;
  for (const NodeId name : nodes_.names_of(node)) {
    if (!nodes_.at(name).removed && (name == node || !planted("other-name-stays"))) {
      take_out(name, now, actions);
      actions.emplace_back(node_note(nodes_.at(name), "node_left", "was removed manually"));
    }
  }
  dispatch(now, actions);
  return actions;
}

void Scheduler::take_out(NodeId node, TimePoint now, Actions& actions) {
  placement_.reclaim_queue(node);
  nodes_.remove(node, now);
  const Node& out = nodes_.at(node);
  if (!planted("removal-not-durable")) {
    life_.save(NodeTakenOut{out.address, out.removed_incarnation}, actions);
  }
}

Actions Scheduler::heartbeat(NodeId node, const Heartbeat& beat, TimePoint now) {
  Actions actions;
  if (nodes_.at(node).forgotten && !planted("forgotten-node-heard")) {
    dispatch(now, actions);  // The answer was on its way.
    return actions;
  }
  const NodeState before = nodes_.at(node).state;
  const bool is_new = nodes_.at(node).hello.incarnation != beat.hello.incarnation;
  const Node& known = nodes_.at(node);
  const bool is_out_unheard = known.removed && known.removed_incarnation.empty();
  const bool is_first = !known.removed && !known.heard_at;
  nodes_.up(node, beat, now);
  if (is_out_unheard) {
    life_.save(NodeTakenOut{known.address, known.removed_incarnation}, actions);
  } else if (is_new && keeps_process(known)) {
    life_.save(NodeAdded{known.address, known.source, beat.hello.incarnation}, actions);
  }
  for (const NodeId name : nodes_.names_of(node)) {
    if (nodes_.is_out_by_another_name(name) && !planted("other-name-stays")) {
      take_out(name, now, actions);
      if (name != node) {
        actions.emplace_back(node_note(nodes_.at(name), "node_left", "was removed manually"));
      }
    }
  }
  if (known.state != before || is_new || is_first) {
    actions.emplace_back(node_note(known, event_about(known), known.trouble));
  }
  if (known.state != NodeState::kAlive) {
    placement_.reclaim_queue(node);
  }
  if ((is_new && !planted("new-process-ignored")) || known.state == NodeState::kFailed) {
    release_node(node, LossReason::kNodeRestarted, now, actions);
  }
  // A process that was leaving, or whose node was taken out, has not died of its tasks.
  if (is_new && before != NodeState::kLeft) {
    // What was begun after the new process had started was begun by it.
    count_deaths(node, now - beat.took - beat.uptime, now, actions);
  } else {
    settle_losses(node);
  }
  dispatch(now, actions);
  return actions;
}

Actions Scheduler::found_no_node(NodeId node,
                                 const std::string& what,
                                 Duration took,
                                 TimePoint now) {
  const bool is_news = nodes_.at(node).counts();
  Actions actions = node_gone(node, what, took, now);
  nodes_.set_foreign(node);
  if (is_news) {
    actions.emplace_back(
        node_note(nodes_.at(node),
                  "no_node",
                  what + "; the address is ignored until a compute node responds there"));
  }
  return actions;
}

Actions Scheduler::heartbeat_missed(NodeId node, const std::string& why, TimePoint now) {
  Actions actions;
  if (!nodes_.at(node).forgotten) {
    nodes_.missed(node, why);
  }
  dispatch(now, actions);
  return actions;
}

Actions Scheduler::node_gone(NodeId node, const std::string& why, Duration took, TimePoint now) {
  Actions actions;
  const Node& known = nodes_.at(node);
  if (known.forgotten) {
    dispatch(now, actions);
    return actions;
  }
  const bool is_news = known.reachable();
  nodes_.down(node, why);
  if (is_news) {
    actions.emplace_back(node_note(known, event_about(known), known.trouble));
  }
  release_node(node, LossReason::kNodeFailed, now, actions);
  if (known.state == NodeState::kLeft) {
    settle_losses(node);
  } else {
    // What was begun after the question may be with a process that started after the answer.
    count_deaths(node, now - took, now, actions);
  }
  dispatch(now, actions);
  return actions;
}

void Scheduler::judge_silence(TimePoint now, Actions& actions) {
  if (nodes_.next_judgement().value_or(TimePoint::max()) > now) {
    return;
  }
  std::vector<NodeState> before;
  for (NodeId node = 0; node < nodes_.size(); ++node) {
    before.push_back(nodes_.at(node).state);
  }
  std::vector<NodeId> forgotten;
  for (const NodeId node : nodes_.judge_silence(now, forgotten)) {
    release_node(node, LossReason::kNodeFailed, now, actions);
  }
  for (NodeId node = 0; node < nodes_.size(); ++node) {
    const Node& known = nodes_.at(node);
    if (known.state != before[node] && !known.forgotten) {
      if (known.state == NodeState::kSuspect) {
        placement_.reclaim_queue(node);
      }
      actions.emplace_back(node_note(known, event_about(known), known.trouble));
    }
  }
  for (const NodeId node : forgotten) {
    actions.emplace_back(
        node_note(nodes_.at(node), "node_forgotten", "has been unresponsive for too long"));
    actions.emplace_back(UnwatchNode{node});
    life_.save(NodeRemoved{nodes_.at(node).address}, actions);
  }
}

void Scheduler::settle_losses(NodeId node) {
  for (const auto& [number, job] : jobs_.running()) {
    if (job->round) {
      job->round->survived(node);
    }
  }
}

void Scheduler::count_deaths(NodeId node, TimePoint until, TimePoint now, Actions& actions) {
  for (const auto& [number, job] : jobs_.running()) {
    if (!job->round) {
      continue;
    }
    const std::vector<std::uint32_t> shards = job->round->died(node, until);
    for (const std::uint32_t shard : shards) {
      const Round::Task& task = job->round->task(shard);
      if (task.place == Round::Place::kQueued) {  // It may be among others there.
        nodes_.withdraw(task.node, {number, shard});
        job->round->unqueue(shard);
      }
    }
    for (const std::uint32_t shard : shards) {
      life_.end_if_hopeless(*job, shard, now, actions);
    }
  }
}

void Scheduler::release_node(NodeId node, LossReason reason, TimePoint now, Actions& actions) {
  placement_.reclaim_queue(node);
  for (const auto& [number, job] : jobs_.running()) {
    job->unfit_nodes.forget(node);                         // Its next process may be larger.
    const bool had_worked = job->pace_at.erase(node) > 0;  // Once: a dead node is released often.
    if (job->round) {
      job->round->reopen_to(node);
      // What was left to this node must be tried at the others again: their want may have passed.
      if (had_worked) {
        job->round->reopen_to_all();
      }
    }
  }
  const std::set<TaskId> offers = nodes_.at(node).offers;
  for (const TaskId& task : offers) {
    Job* const job = holder_of(task);
    if (job == nullptr || planted("lease-not-voided") ||
        (planted("death-frees-first-job-only") && job != jobs_.running().begin()->second)) {
      continue;
    }
    actions.emplace_back(CancelTask{node, task});
    note_loss(node, task, reason, nodes_.at(node).trouble, actions);
    job->round->lose(task.shard, task.offer, now);
    nodes_.failed(node);
    ++job->tallies[node].failed;
    ++job->version;
    life_.end_if_hopeless(*job, task.shard, now, actions);
  }
  if (!offers.empty()) {
    actions.emplace_back(EndCalls{node});
  }
  for (const auto& [number, job] : jobs_.running()) {
    for (std::uint32_t shard = job->round ? job->round->first() : 0;
         job->round && job->round->has_divergence() && shard < job->round->size();
         ++shard) {
      life_.end_if_diverged(*job, shard, now, actions);  // The others alive may all have said so.
    }
  }
}

}  // namespace gradmill::coordinator
