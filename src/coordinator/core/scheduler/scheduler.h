// The coordinator's core: a state machine without threads, sockets or clock.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "coordinator/core/action.h"
#include "coordinator/core/job/job_table.h"
#include "coordinator/core/kinds/workload.h"
#include "coordinator/core/nodes/node_registry.h"
#include "coordinator/core/offer.h"
#include "coordinator/core/record.h"
#include "coordinator/core/scheduler/job_life.h"
#include "coordinator/core/scheduler/placement.h"
#include "coordinator/core/scheduler/scheduler_options.h"
#include "coordinator/core/scheduler/slot_shares.h"
#include "coordinator/core/scheduler/turns.h"

namespace gradmill::coordinator {

/// Turns events into actions. Not thread-safe; every event comes with the time it happened, never
/// earlier than the one before. It enters each in the books of nodes and jobs, and leaves what
/// follows to four parts, none of which knows a later one: Turns, SlotShares, Placement, JobLife.
class Scheduler {
 public:
  Scheduler(const SchedulerOptions& options, std::unique_ptr<Policy> policy);
  Scheduler(const Scheduler&) = delete;
  Scheduler& operator=(const Scheduler&) = delete;

  /// What was found in the store, before all events but add_node(). Jobs that ran go on after their
  /// last durable round.
  [[nodiscard]] Actions restore(std::vector<StoredJob> jobs,
                                const std::vector<StoredNode>& nodes,
                                TimePoint now);

  /// A new job, with at least one shard and one round. The id must be new.
  [[nodiscard]] Actions submit(JobSubmission submission, TimePoint now);
  /// Ends a job that has not ended: a final state for a reason of ours.
  [[nodiscard]] Actions end(const std::string& job,
                            JobState state,
                            const EndReason& why,
                            TimePoint now);
  /// Cancels, pauses or resumes a job; nothing happens where that makes no sense.
  [[nodiscard]] Actions control(const std::string& job, JobCommand command, TimePoint now);
  /// Something has come for the work of the job, if that is still there.
  [[nodiscard]] Actions tell(const std::string& job, WorkNews news, TimePoint now);
  /// Forgets a job that has ended and is forgettable. That is no record: it must be durable before.
  [[nodiscard]] Actions remove(const std::string& job, TimePoint now);

  /// Somebody has the result of the job, if it has ended: others are forgotten after it. Returns
  /// whether that is news.
  bool result_taken(const std::string& job);

  /// Places tasks by another policy from the next event on; those that have a node keep it.
  void set_policy(std::unique_ptr<Policy> policy) { placement_.set_policy(std::move(policy)); }
  /// Changes the mode of scheduling: offers that are out stay, and what is queued goes anew.
  [[nodiscard]] Actions set_scheduling(SchedulingMode mode, TimePoint now);

  /// A node becomes a member, or is one already: listed nodes are as durable as their list. One
  /// that was taken out comes back if a client adds it, or if it announces itself as a new process.
  [[nodiscard]] Actions add_node(const Address& address, NodeSource source, TimePoint now);
  /// As add_node(), for a node that announces itself.
  [[nodiscard]] Actions announce_node(const Address& address,
                                      const std::string& incarnation,
                                      TimePoint now);
  /// Takes a node out: it finishes what it has begun, and gets no more.
  [[nodiscard]] Actions remove_node(NodeId node, TimePoint now);

  /// The node answered a heartbeat.
  [[nodiscard]] Actions heartbeat(NodeId node, const Heartbeat& beat, TimePoint now);
  /// A heartbeat had no answer, for whatever reason: the node fails only if it stays silent.
  [[nodiscard]] Actions heartbeat_missed(NodeId node, const std::string& why, TimePoint now);
  /// Nobody listens at its address, as it took so long to find out: its tasks go elsewhere.
  [[nodiscard]] Actions node_gone(NodeId node,
                                  const std::string& why,
                                  Duration took,
                                  TimePoint now);

  /// As node_gone(), since something else than a node answered there: `what` it is, for people.
  [[nodiscard]] Actions found_no_node(NodeId node,
                                      const std::string& what,
                                      Duration took,
                                      TimePoint now);

  /// The coordinator itself did not run for the last `gap`, so that no node was silent in it,
  /// and no job lacked capacity.
  void excuse_silence(Duration gap, TimePoint now);

  /// The node asked for what it needs for the task; it has begun. It still has to be answered.
  [[nodiscard]] Actions task_taken(const TaskId& task, TimePoint now);
  [[nodiscard]] Actions task_accepted(const TaskId& task, TimePoint now);
  /// The node's simulated load refused the offer.
  [[nodiscard]] Actions task_refused(NodeId node, const TaskId& task, TimePoint now);
  /// The node returned a valid result.
  [[nodiscard]] Actions task_done(NodeId node,
                                  const TaskId& task,
                                  TaskResult result,
                                  TimePoint now);
  /// The node tried and failed, or returned something invalid.
  [[nodiscard]] Actions task_failed(
      NodeId node, const TaskId& task, LossReason reason, const std::string& why, TimePoint now);
  /// The loss became infinite on the node. No fault of the node's; the job ends once it is sure.
  [[nodiscard]] Actions task_diverged(NodeId node, const TaskId& task, TimePoint now);
  /// The offer came to nothing without a fault in the task. `fault` sets the node aside; without
  /// one, a node that had no room for the task is left alone for a moment.
  [[nodiscard]] Actions task_lost(NodeId node,
                                  const TaskId& task,
                                  LossReason reason,
                                  const std::optional<std::string>& fault,
                                  TimePoint now);

  /// The answer to MakeVersion.
  [[nodiscard]] Actions version_made(const std::string& job, TimePoint now);
  /// The other answer, while Job::is_version_unwanted() holds.
  [[nodiscard]] Actions version_dropped(const std::string& job, TimePoint now);
  /// The records up to `ticket` are durable.
  [[nodiscard]] Actions saved(std::uint64_t ticket, TimePoint now);
  /// Time has passed.
  [[nodiscard]] Actions tick(TimePoint now);
  /// When, after `now`, the next tick is due even if nothing happens.
  [[nodiscard]] std::optional<TimePoint> wakeup(TimePoint now) const;

  [[nodiscard]] const Job* find(const std::string& id) const { return jobs_.find(id); }
  /// Which jobs run, wait, or have ended.
  [[nodiscard]] const JobTable& jobs() const { return jobs_; }
  [[nodiscard]] const NodeRegistry& nodes() const { return nodes_; }
  /// How many of them answer or may soon be back.
  [[nodiscard]] std::size_t nodes_hoped_for(TimePoint now) const {
    return nodes_.hoped_for(options_.capacity_timeout, now).size();
  }
  /// Whose turn it is of those that run.
  [[nodiscard]] const FairShare& shares() const { return slots_.shares(); }
  /// The name of the policy.
  [[nodiscard]] std::string_view policy() const { return placement_.policy(); }
  /// The mode of scheduling, and what follows from it.
  [[nodiscard]] const JobNodes& job_nodes() const { return slots_.job_nodes(); }
  [[nodiscard]] const SlotShares& slots() const { return slots_; }
  /// Of every Save.
  [[nodiscard]] const SaveTickets& tickets() const { return life_.tickets(); }
  [[nodiscard]] std::uint64_t epoch() const { return options_.epoch; }
  /// What the clock on the wall shows at `now`, since 1970.
  [[nodiscard]] std::int64_t wall_ms(TimePoint now) const { return options_.wall_ms_at(now); }
  /// The clock on the wall shows something else from now on at TimePoint{}: people set it, or the
  /// machine slept, in which the steady clock stands still.
  void set_wall_ms(std::int64_t wall_ms) { options_.wall_ms = wall_ms; }
  /// What keeps the job from going on, for people; empty if nothing does.
  [[nodiscard]] std::string why_waiting(const Job& job, TimePoint now) const;
  /// Whether nothing that is still to come can be taken for another job of the same id.
  [[nodiscard]] bool is_forgettable(const Job& job) const { return life_.is_forgettable(job); }
  /// The job's tallies over all starts, by host:port.
  [[nodiscard]] std::map<std::string, NodeTally> tallies(const Job& job) const {
    return life_.tallies(job);
  }

  /// Aborts unless the books agree with each other.
  void check_invariants() const;

 private:
  /// What follows from every event: judges the silent, ends jobs that waited too long for capacity,
  /// lets jobs take turns and go on, and places their tasks.
  void dispatch(TimePoint now, Actions& actions);
  [[nodiscard]] bool out_of_capacity(const Job& job, TimePoint now) const;
  /// When a tick is due for this job, whose round is not complete.
  [[nodiscard]] std::optional<TimePoint> wakeup(const Job& job, TimePoint now) const;

  /// The running job whose current round `task` belongs to, if it is an offer that is out.
  Job* holder_of(const TaskId& task);
  NodeId admit(const Address& address, NodeSource source, TimePoint now, Actions& actions);
  void readmit(NodeId node, NodeSource source, TimePoint now, Actions& actions);
  /// By this name alone.
  void take_out(NodeId node, TimePoint now, Actions& actions);
  void judge_silence(TimePoint now, Actions& actions);
  /// Takes back what is queued at the node, and voids its leases.
  void release_node(NodeId node, LossReason reason, TimePoint now, Actions& actions);
  /// What was lost with the node was lost on the way, or else died with a process of it that lived
  /// until `until`.
  void settle_losses(NodeId node);
  void count_deaths(NodeId node, TimePoint until, TimePoint now, Actions& actions);
  /// Ends the job's offer, and lays the failure on the task, the node, or the two together.
  void judge_failure(Job& job,
                     NodeId node,
                     const TaskId& task,
                     LossReason reason,
                     const std::string& why,
                     TimePoint now);
  void note_loss(NodeId node,
                 const TaskId& task,
                 LossReason reason,
                 const std::string& why,
                 Actions& actions) const;

  SchedulerOptions options_;
  NodeRegistry nodes_;
  JobTable jobs_;
  Turns turns_;
  SlotShares slots_;
  Placement placement_;
  JobLife life_;
};

}  // namespace gradmill::coordinator
