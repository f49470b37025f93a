// The coordinator's core: a state machine without threads, sockets or clock.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "coordinator/core/action.h"
#include "coordinator/core/job/job.h"
#include "coordinator/core/job/job_table.h"
#include "coordinator/core/kinds/workload.h"
#include "coordinator/core/nodes/node_registry.h"
#include "coordinator/core/policy/policy.h"
#include "coordinator/core/record.h"
#include "coordinator/core/scheduler/job_nodes.h"
#include "coordinator/core/scheduler/save_tickets.h"
#include "coordinator/core/shares/fair_share.h"
#include "coordinator/core/task.h"
#include "protocol/retention.h"

namespace gradmill::coordinator {

struct SchedulerOptions {
  Duration capacity_timeout = std::chrono::seconds(60);
  FailureDetection detection{};
  /// A round is held back while an earlier one has waited for longer to be durable, so that a crash
  /// costs no more than this of finished rounds.
  Duration unsaved_max = std::chrono::milliseconds(50);
  /// Its age is not applied here: see remove(). Jobs whose result somebody may still need go last.
  Retention retention{};
  /// Of one priority, at a time; the others wait in line. However many jobs run, one that is more
  /// urgent than they are is not kept waiting.
  std::size_t running_jobs_max = 16;
  /// A job that has run for so long gives its place up to one that waits in line. In training it
  /// has finished so many rounds by then, since those that are under way are lost.
  Duration turn = std::chrono::minutes(10);
  std::uint32_t turn_rounds = 20;
  std::uint64_t data_bytes_max = UINT64_MAX;  ///< In memory, of all running jobs.
  /// Of a round that grows, beyond the first that is not saved: so many that nodes never wait for
  /// more, and few enough to look through.
  std::size_t tasks_ahead = 4096;
  SchedulingMode scheduling = SchedulingMode::kGlobal;
  std::uint64_t epoch = 1;   ///< Of this start: offers of different starts have different numbers.
  std::int64_t wall_ms = 0;  ///< What the clock on the wall shows, since 1970, at TimePoint{}.
  std::uint64_t seed = 1;    ///< Of the jitter; the policy has its own.
};

/// Turns events into actions. Not thread-safe; every event comes with the time it happened, never
/// earlier than the one before. Jobs run side by side and share the slots of the nodes.
class Scheduler final : private WorkHost {
 public:
  Scheduler(const SchedulerOptions& options, std::unique_ptr<Policy> policy);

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
  /// The data of a job that waits in line has left the memory; it is back.
  void data_left(const std::string& job);
  [[nodiscard]] Actions data_came(const std::string& job, TimePoint now);
  /// There is no room for the data of a job, which may run. Until there is, none of its priority or
  /// a lower one starts, and with each such event one that is less urgent or has had its turn goes
  /// back in line; unless others keep their room, and leave too little in any case.
  [[nodiscard]] Actions data_found_no_room(const std::string& job, TimePoint now);
  /// There is no room for the blobs of a job that somebody is about to submit or resume with this
  /// priority. One that runs goes back in line for it, if it is less urgent or has had its turn,
  /// unless too little would be left in any case. None such starts until the job is submitted, or
  /// nothing was heard of it for long.
  [[nodiscard]] Actions newcomer_found_no_room(const std::vector<BlobRef>& blobs,
                                               std::int32_t priority,
                                               TimePoint now);
  /// A piece of the blob has come: newcomers that need it are still there.
  void newcomer_goes_on(const BlobRef& blob, TimePoint now);
  /// Something has come for the work of the job, if that is still there.
  [[nodiscard]] Actions tell(const std::string& job, WorkNews news, TimePoint now);
  /// Forgets a job that has ended and is forgettable. That is no record: it must be durable before.
  [[nodiscard]] Actions remove(const std::string& job, TimePoint now);

  /// Somebody has the result of the job, if it has ended: others are forgotten after it. Returns
  /// whether that is news.
  bool result_taken(const std::string& job);

  /// Places tasks by another policy from the next event on; those that have a node keep it.
  void set_policy(std::unique_ptr<Policy> policy) { policy_ = std::move(policy); }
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

  /// The coordinator itself did not run for the last `gap`, so that no node was silent in it.
  void excuse_silence(Duration gap, TimePoint now) { nodes_.excuse_silence(gap, now); }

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
  /// The records of these tickets are durable: of each job some that follow the last ones.
  [[nodiscard]] Actions saved(std::span<const std::uint64_t> tickets, TimePoint now);
  /// Whether the job was cancelled, so that what it could not save may be dropped to let it end.
  [[nodiscard]] bool may_drop_unsaved(const std::string& job) const;
  /// The last records of such a job will never be durable: they are as if nothing of them had
  /// happened, and the job is cancelled after what was before.
  [[nodiscard]] Actions unsaved_dropped(const std::string& job,
                                        std::span<const std::uint64_t> tickets,
                                        TimePoint now);
  /// Time has passed.
  [[nodiscard]] Actions tick(TimePoint now);
  /// When, after `now`, the next tick is due even if nothing happens.
  [[nodiscard]] std::optional<TimePoint> wakeup(TimePoint now) const;

  [[nodiscard]] const Job* find(const std::string& id) const { return jobs_.find(id); }
  /// Which jobs run, wait, or have ended.
  [[nodiscard]] const JobTable& jobs() const { return jobs_; }
  [[nodiscard]] const NodeRegistry& nodes() const override { return nodes_; }
  /// Whose turn it is of those that run.
  [[nodiscard]] const FairShare& shares() const { return shares_; }
  /// The name of the policy.
  [[nodiscard]] std::string_view policy() const { return policy_->name(); }
  /// The mode of scheduling, and what follows from it.
  [[nodiscard]] const JobNodes& job_nodes() const { return job_nodes_; }
  /// Of every Save.
  [[nodiscard]] const SaveTickets& tickets() const { return tickets_; }
  [[nodiscard]] std::uint64_t epoch() const { return options_.epoch; }
  /// What the clock on the wall shows at `now`, since 1970.
  [[nodiscard]] std::int64_t wall_ms(TimePoint now) const;
  /// The clock on the wall shows something else from now on at TimePoint{}: people set it, or the
  /// machine slept, in which the steady clock stands still.
  void set_wall_ms(std::int64_t wall_ms) { options_.wall_ms = wall_ms; }
  /// What keeps the job from going on, for people; empty if nothing does.
  [[nodiscard]] std::string why_waiting(const Job& job, TimePoint now) const;
  /// Whether nothing that is still to come can be taken for another job of the same id.
  [[nodiscard]] bool is_forgettable(const Job& job) const;
  /// The job's tallies over all starts, by host:port.
  [[nodiscard]] std::map<std::string, NodeTally> tallies(const Job& job) const override;

  /// Aborts unless the books agree with each other.
  void check_invariants() const;

 private:
  /// The running job whose current round `task` belongs to, if it is an offer that is out.
  Job* holder_of(const TaskId& task);

  // scheduler.cc: what follows from every event; node_events.cc and task_events.cc have the events.

  /// Judges the silent, ends jobs that waited too long for capacity, starts the next in line, gives
  /// every task that can go somewhere to a node, and offers what has a slot.
  void dispatch(TimePoint now, Actions& actions);
  void place_tasks(TimePoint now, Actions& actions);
  /// When it is due for this job, whose round is not complete.
  [[nodiscard]] std::optional<TimePoint> wakeup(const Job& job, TimePoint now) const;
  void readmit(NodeId node, NodeSource source, TimePoint now, Actions& actions);
  /// By this name alone.
  void take_out(NodeId node, TimePoint now, Actions& actions);
  void judge_silence(TimePoint now, Actions& actions);
  /// Takes back what is queued at the node, and voids its leases.
  void reclaim_queue(NodeId node);
  void release_node(NodeId node, LossReason reason, TimePoint now, Actions& actions);
  /// What was lost with the node was lost on the way, or else died with a process of it that lived
  /// until `until`.
  void settle_losses(NodeId node);
  void count_deaths(NodeId node, TimePoint until, TimePoint now, Actions& actions);
  void note_loss(NodeId node,
                 const TaskId& task,
                 LossReason reason,
                 const std::string& why,
                 Actions& actions) const;

  // assignment.cc: which task goes where.

  struct Waiting;
  void assign_pending(TimePoint now, Actions& actions);
  /// As long as there is a choice; leaves those who have not been tried to their end.
  void assign_by_turns(std::vector<Waiting>& waiting, TimePoint now, Actions& actions);
  /// Assigns one more task of a job; false if none can go anywhere.
  bool assign_next(Waiting& waiting, TimePoint now);
  /// Queues the task at the node that the policy picks, if it picks one.
  bool assign(Job& job, std::uint32_t shard, TimePoint now);
  void offer_queued(TimePoint now, Actions& actions);
  /// Whose task the node, which has some in its queue, is offered next.
  [[nodiscard]] JobNumber turn_at(NodeId node) const;
  /// Gives nodes that would stay idle what waits behind the late tasks of others.
  void relieve_late_nodes(TimePoint now, Actions& actions);
  /// Whether some other node may still be found for tasks like this one.
  bool move_queued(const TaskKey& task,
                   NodeId late,
                   const std::set<NodeId>& but,
                   TimePoint now,
                   Actions& actions);
  /// A suspect task has the node, which must be idle, for itself.
  void queue_at(Job& job, std::uint32_t shard, NodeId node);
  /// The node that the policy picks for the shard among those with a free slot, or, if the shard is
  /// suspect, without any task; `but` not these.
  std::optional<NodeId> pick_idle(const Job& job,
                                  std::uint32_t shard,
                                  const std::set<NodeId>& but,
                                  TimePoint now);
  void copy_stragglers(Job& job, TimePoint now, Actions& actions);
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
  [[nodiscard]] bool out_of_capacity(const Job& job, TimePoint now) const;
  /// Whether the policy keeps a task back although some node has a free slot for it.
  [[nodiscard]] bool holds_back(const Job& job, TimePoint now) const;

  // sharing.cc: how jobs share the slots, and keep out of each other's way.

  /// In local mode, gives jobs other nodes when it is time.
  void share_nodes_out(TimePoint now);
  /// What waits at nodes that it may not go to any more is pending again.
  void take_back_foreign();
  [[nodiscard]] TaskCost expected_cost(const Job& job, std::uint32_t shard) const;
  /// The offer has been answered: its slot is free. Its job pays for the time if it was used.
  enum class SlotTime { kUsed, kWasted };
  void end_offer(NodeId node, const TaskId& task, SlotTime slot_time, TimePoint now);
  void measure(Job& job, NodeId node, std::uint32_t shard, Duration taken, TimePoint now);
  /// Whether `job` has long tasks, and `other` short ones whose turn it is, and more of them soon.
  /// Else a long task would take the slot between any two rounds (Iyer and Druschel, Anticipatory
  /// Scheduling, 2001).
  [[nodiscard]] bool awaits(const Job& job, const Job& other, TimePoint now) const;
  /// Whether the free slots are kept from the job for one that it awaits: a slot for each task of a
  /// more urgent one, else one slot.
  [[nodiscard]] bool stands_back(const Job& job, TimePoint now) const;
  /// Whether the job waits for nothing but slots that other jobs hold: no lack of capacity.
  [[nodiscard]] bool is_crowded_out(const Job& job, TimePoint now) const;
  /// Jobs of a priority take turns while more of them wait than may run: who has had his goes to
  /// the end of the line.
  void end_turns(TimePoint now, Actions& actions);
  /// Of those, the one that has run for longest, as long as somebody waits for its place; else
  /// null.
  [[nodiscard]] Job* next_to_yield(TimePoint now) const;
  void yield(Job& job, TimePoint now, Actions& actions);
  /// Whether the job is less urgent than that, or as urgent and has had its turn.
  [[nodiscard]] bool gives_room_to(const Job& job, std::int32_t priority, TimePoint now) const;
  /// Sends the least urgent such job back in line, of several the one that has run for longest.
  void make_room_for(std::int32_t priority, TimePoint now, Actions& actions);
  /// Whether the data of the job fit beside those that stay: of the running jobs of a higher
  /// priority, and of those of its own that started before it and have not had their turn.
  [[nodiscard]] bool can_get_room(const Job& job, TimePoint now) const;
  /// Whether `blobs` fit beside the data of those running jobs for which `keeps_room` is true.
  [[nodiscard]] bool fit_beside(const std::vector<BlobRef>& blobs,
                                const std::function<bool(const Job&)>& keeps_room) const;
  /// Whether the job may not start yet, for the sake of one that is being submitted.
  [[nodiscard]] bool is_behind_newcomer(const Job& job, TimePoint now) const;
  /// The job has its data: it waits for no newcomer but a more urgent one.
  void newcomer_came(const Job& job);
  /// The running job that is to have its data before `next` may start; null if there is none.
  [[nodiscard]] const Job* first_to_get_room(const Job& next) const;
  [[nodiscard]] bool has_had_turn(const Job& job, TimePoint now) const;
  /// A suspect task must run alone, but other jobs may leave no node idle: one is kept free of new
  /// tasks until it is. Whether what waited there is pending again.
  bool drain_for_suspects(TimePoint now);
  void undrain_needless(TimePoint now);
  [[nodiscard]] bool waits_alone(const TaskKey& task) const;
  /// The node that was drained for the task, once it is idle.
  [[nodiscard]] std::optional<NodeId> drained_for(const TaskKey& task) const;

  // job_life.cc: from submission to the end.

  /// A job as it was found, or as it was submitted.
  [[nodiscard]] static Job job_from(StoredJob stored);
  void start(Job& job, JobState state, TimePoint now);
  void start_waiting(TimePoint now, Actions& actions);
  void obey(Job& job, JobCommand command, TimePoint now, Actions& actions);
  /// Unless it makes a version of a model, which is measured on the job's data, and these are away.
  void end_if_over(Job& job, TimePoint now, Actions& actions);
  /// Decides on a change of state; what is not whole yet is dropped.
  void begin_move(Job& job, Transition move, TimePoint now, Actions& actions);
  void save_move(Job& job, TimePoint now, Actions& actions);
  void finish_move_if_settled(Job& job, TimePoint now, Actions& actions);
  /// Some of those that are too many, and the others with the next ticks.
  void forget_old_jobs(TimePoint now, Actions& actions);
  void end_if_hopeless(Job& job, std::uint32_t shard, TimePoint now, Actions& actions);
  void end_if_diverged(Job& job, std::uint32_t shard, TimePoint now, Actions& actions);
  void check_invariants(const Job& job) const;

  // work_host.cc: what the work of jobs asks for.

  std::uint64_t save_progress(Job& job, Record record, TimePoint now, Actions& actions) override;
  std::uint64_t save(Record record, Actions& actions) override;
  void end(
      Job& job, JobState state, const EndReason& why, TimePoint now, Actions& actions) override;
  void begin_round(Job& job, std::uint32_t number, std::size_t tasks, TimePoint now) override;
  void tasks_came(const Job& job) override;
  void drop_round(Job& job, Actions& actions) override;
  void skip_rest(Job& job, Actions& actions) override;
  void take_back_queued(Job& job) override;
  [[nodiscard]] std::size_t tasks_ahead() const override { return options_.tasks_ahead; }
  [[nodiscard]] bool is_held_back(const Job& job, TimePoint now) const override;

  /// Somebody who is about to submit a job of this priority, for whom others make room.
  struct Newcomer {
    std::int32_t priority = 0;
    std::vector<BlobRef> blobs;
    TimePoint until{};  ///< Unless more is heard of it.
  };
  /// An offer that is out, as its job was charged for it.
  struct TaskCharge {
    FairShare::Charge charge;
    TimePoint offered_at{};
  };
  struct TaskHash {
    std::size_t operator()(const TaskId& task) const {
      return std::hash<std::string>()(task.job) + task.shard;  // A shard has few offers out.
    }
  };

  SchedulerOptions options_;
  std::unique_ptr<Policy> policy_;
  std::mt19937_64 jitter_;
  NodeRegistry nodes_;
  JobTable jobs_;
  JobNodes job_nodes_;
  FairShare shares_;                                          // between the jobs that run
  std::unordered_map<TaskId, TaskCharge, TaskHash> charges_;  // of all offers that are out
  double seconds_per_work_ = 0;  // moving average over all tasks; 0 while unknown
  std::set<JobNumber> awaited_;  // all jobs whose awaited_until is to come, and some others
  std::vector<Newcomer> newcomers_;
  SaveTickets tickets_;
};

}  // namespace gradmill::coordinator
