// Which task goes to which node, and when.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "coordinator/core/action.h"
#include "coordinator/core/job/job_table.h"
#include "coordinator/core/nodes/node_registry.h"
#include "coordinator/core/policy/policy.h"
#include "coordinator/core/scheduler/slot_shares.h"

namespace gradmill::coordinator {

/// Moves the tasks of running jobs from pending to the queue of a node, from there to an offer, and
/// back from queues. It starts and ends no job, and no round.
///
/// Only a job that runs alone has tasks that stay in a queue. While several run, a task gets its
/// node when a slot is free there, so that each slot goes to the job whose turn it is by then.
class Placement {
 public:
  /// `seed` is that of the jitter of pauses; a node that is away is hoped for for `patience`. The
  /// last three must outlive it.
  Placement(std::unique_ptr<Policy> policy,
            std::uint64_t seed,
            Duration patience,
            NodeRegistry& nodes,
            const JobTable& jobs,
            SlotShares& slots)
      : policy_(std::move(policy)),
        jitter_(seed),
        patience_(patience),
        nodes_(nodes),
        jobs_(jobs),
        slots_(slots) {}

  [[nodiscard]] std::string_view policy() const { return policy_->name(); }
  /// For the tasks that were not offered yet.
  void set_policy(std::unique_ptr<Policy> policy);

  /// Gives every task that can go somewhere to a node, and offers what has a slot.
  void place_tasks(TimePoint now, Actions& actions);
  /// Whether a task waits although some node has a free slot for it.
  [[nodiscard]] bool holds_back(const Job& job, TimePoint now) const;

  /// What is queued at the node is pending again.
  void reclaim_queue(NodeId node);
  /// What is queued of the job, at any node, is pending again.
  void take_back_queued(Job& job);
  /// The node had no room for a task: it loses its queue, and gets nothing for a moment.
  void leave_alone(NodeId node, TimePoint now);

  /// Aborts unless all that is queued may be where it is.
  void check_invariants() const;

 private:
  struct Waiting;
  /// Nodes whose pause is over are open to their jobs again.
  void reopen_unfit_nodes(TimePoint now);
  /// Whether the policy's pick stands if that node has no free slot.
  [[nodiscard]] bool queues_ahead() const;
  /// In local mode, what is queued at a node that its job has lost is pending again.
  void reclaim_closed_queues();
  void assign_pending(TimePoint now, Actions& actions);
  /// Assigns one displaced task of each job whose GuestTurn is due.
  void assign_guests(std::vector<Waiting>& waiting, TimePoint now, Actions& actions);
  /// As long as there is a choice; leaves those who have not been tried to their end.
  void assign_by_turns(std::vector<Waiting>& waiting, TimePoint now, Actions& actions);
  /// Assigns one more task of a job; false if none can go anywhere.
  bool assign_next(Waiting& waiting, TimePoint now);
  /// As assign(); a task that some node has refused, and that finds no other, pauses.
  bool assign_restricted(Job& job, std::uint32_t shard, TimePoint now);
  /// Queues the task at the node that the policy picks, if it picks one.
  bool assign(Job& job, std::uint32_t shard, TimePoint now);
  /// Queues the task at an idle node that has failed at it, if it is time: other jobs may never
  /// leave it any other.
  bool retry(Job& job, std::uint32_t shard, TimePoint now);
  /// Whether the shard has failed at all nodes that it can have, and pauses in hope of another.
  [[nodiscard]] bool awaits_absent_node(const Job& job, std::uint32_t shard, TimePoint now) const;
  /// Whether a node that has not failed at the shard may be back soon.
  [[nodiscard]] bool has_hope_elsewhere(const Job& job, std::uint32_t shard, TimePoint now) const;
  /// The node that the policy picks for the shard. Beside other jobs it does not wait for far
  /// longer tasks, nor while a node is free that the job has not found slow.
  std::optional<NodeId> pick(const Job& job, std::uint32_t shard, TimePoint now);
  /// Whether the shard may go to the nodes of others, and leaves their owners the slots kept there.
  [[nodiscard]] bool is_guest(const Job& job, std::uint32_t shard) const;
  void offer_queued(TimePoint now, Actions& actions);
  /// Gives nodes that would stay idle what waits behind the late tasks of others.
  void relieve_late_nodes(TimePoint now, Actions& actions);
  /// Offers what is queued at a late node to idle ones, `but` not these.
  void move_queued(NodeId from, const std::set<NodeId>& but, TimePoint now, Actions& actions);
  /// A suspect task has the node, which must be idle, for itself.
  void queue_at(Job& job, std::uint32_t shard, NodeId node);
  /// The node that the policy picks for the shard among those with a free slot, or, if the shard is
  /// suspect, without any task; `but` not these.
  std::optional<NodeId> pick_idle(const Job& job,
                                  std::uint32_t shard,
                                  const std::set<NodeId>& but,
                                  TimePoint now);
  /// Offers one late task of the job to a second node, if none is pending; whether it did.
  bool copy_straggler(Job& job, TimePoint now, Actions& actions);
  void note_straggler(const Job& job,
                      std::uint32_t shard,
                      const std::string& event,
                      NodeId late,
                      const std::string& what,
                      Actions& actions) const;
  void make_offer(Job& job,
                  std::uint32_t shard,
                  NodeId node,
                  std::uint64_t number,
                  TimePoint now,
                  Actions& actions);

  /// A suspect task must run alone, but other jobs may leave no node idle: one is kept free of new
  /// tasks until it is.
  void drain_for_suspects(TimePoint now);
  void undrain_needless(TimePoint now);
  [[nodiscard]] bool waits_alone(const TaskKey& task) const;
  /// The node that was drained for the task, once it is idle.
  [[nodiscard]] std::optional<NodeId> drained_for(const TaskKey& task) const;

  std::unique_ptr<Policy> policy_;
  std::mt19937_64 jitter_;
  Duration patience_;
  NodeRegistry& nodes_;
  const JobTable& jobs_;
  SlotShares& slots_;
};

}  // namespace gradmill::coordinator
