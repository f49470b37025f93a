// How the running jobs share the slots of the nodes.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>

#include "coordinator/core/job/job_table.h"
#include "coordinator/core/nodes/node_registry.h"
#include "coordinator/core/offer.h"
#include "coordinator/core/scheduler/job_nodes.h"
#include "coordinator/core/shares/fair_share.h"

namespace gradmill::coordinator {

/// Charges each job for the time of its offers, learns what tasks cost, and tells from both whose
/// turn it is, and at which nodes.
class SlotShares {
 public:
  /// Whether the job of an offer pays for its time.
  enum class SlotTime { kUsed, kWasted };

  /// The free slots that a job must leave to the next tasks of others.
  struct KeptSlots {
    const Job* for_job = nullptr;  ///< One of those others; null if none is kept.
    std::set<NodeId> not_at{};     ///< Nodes that all of them can do without.

    /// Slots are kept for the job, too, `but` not at these nodes.
    void add(const Job& job, const std::set<NodeId>& but);
    [[nodiscard]] bool are_at(NodeId node) const {
      return for_job != nullptr && !not_at.contains(node);
    }
    [[nodiscard]] bool are_everywhere() const { return for_job != nullptr && not_at.empty(); }
  };

  /// Both must outlive it.
  SlotShares(SchedulingMode mode, NodeRegistry& nodes, const JobTable& jobs)
      : nodes_(nodes), jobs_(jobs), job_nodes_(mode) {}

  /// Whose turn it is of the jobs that run.
  [[nodiscard]] const FairShare& shares() const { return shares_; }
  /// The mode of scheduling, and what follows from it.
  [[nodiscard]] const JobNodes& job_nodes() const { return job_nodes_; }
  /// No job has nodes of its own until share_nodes_out().
  void set_mode(SchedulingMode mode);
  /// In local mode, gives jobs other nodes when it is time.
  void share_nodes_out(TimePoint now);

  /// The job begins to run, or runs again.
  void add(Job& job);
  /// The job does not run any more, if it did.
  void remove(const Job& job);
  /// The job's round had no task that waits, and has some now.
  void tasks_came(Job& job, TimePoint now);

  /// The offer takes a slot of the node, and its job is charged what that is likely to cost.
  void begin_offer(NodeId node, Job& job, const TaskId& task, TimePoint now);
  /// The offer has been answered: its slot is free, and its charge is put right. Returns how long
  /// it had the slot.
  Duration end_offer(NodeId node, const TaskId& task, SlotTime slot_time, TimePoint now);
  /// The coordinator was stopped for the last `gap`: no job is charged for that, or measured by it.
  void excuse_silence(Duration gap, TimePoint now);
  /// Learns from a task whose result counts.
  void measure(Job& job, NodeId node, std::uint32_t shard, Duration taken, TimePoint now);

  [[nodiscard]] KeptSlots kept_from(const Job& job, TimePoint now) const;
  [[nodiscard]] bool stands_back(const Job& job, TimePoint now) const {
    return kept_from(job, now).for_job != nullptr;
  }
  /// The nodes whose free slots a displaced task of the job must leave to the next round of their
  /// owner. None while its GuestTurn is due, so that it gets on.
  [[nodiscard]] std::set<NodeId> kept_from_guest(const Job& job, TimePoint now) const;
  /// Whether all slots of the node have tasks of other jobs that take far longer than one of this
  /// job: as they were expected to, or as they have so far.
  [[nodiscard]] bool is_held_for_long(NodeId node, const Job& job, TimePoint now) const;
  /// Whether the job waits for nothing but slots that other jobs hold: no lack of capacity.
  [[nodiscard]] bool is_crowded_out(const Job& job, TimePoint now) const;

  /// Aborts unless just the offers that are out are charged, and all running jobs have a share.
  void check_invariants() const;

 private:
  /// Tasks that take more than so many times as long as others, or as a pause, are far longer.
  static constexpr double kTimesOfFarLonger = 4;

  /// An offer that is out, as its job was charged for it.
  struct TaskCharge {
    FairShare::Charge charge;
    double seconds_expected = 0;
    TimePoint offered_at{};
    bool is_guess = false;  ///< No task of the job had been measured.
    bool is_free = false;   ///< Only its rows are charged.
  };
  struct TaskHash {
    std::size_t operator()(const TaskId& task) const {
      return std::hash<std::string>()(task.job) + task.shard;  // A shard has few offers out.
    }
  };

  [[nodiscard]] static double seconds(Duration duration) {
    return std::chrono::duration<double>(duration).count();
  }
  /// What it was expected to take, or what it has taken so far if that is more.
  [[nodiscard]] static double seconds_of(const TaskCharge& offer, TimePoint now);
  /// Whether the group of prediction jobs pays no time for the job's task at the node. It does not
  /// if the node is unfit for all trainings that it shares with, and for one of its own jobs: that
  /// one would never have its turn at the other nodes.
  [[nodiscard]] bool is_free_for_group(NodeId node, const Job& job) const;
  [[nodiscard]] TaskCost expected_cost(const Job& job, std::uint64_t task_rows) const;
  [[nodiscard]] double seconds_of_largest_task(const Job& job) const;
  /// Whether it is the turn of `other`, which will have more tasks soon, and would lose much if one
  /// of `job` came between.
  [[nodiscard]] bool awaits(const Job& job, const Job& other, TimePoint now) const;
  [[nodiscard]] bool is_worth_a_wait(const Job& other, const Job& job, TimePoint now) const;
  /// The nodes that are held for long. Once the job has a result, and while there is no new node to
  /// be had, those are left out that are worth the wait, and its own if it has no others.
  [[nodiscard]] std::set<NodeId> busy_for(const Job& job, TimePoint now) const;
  /// The slots at the nodes that may work for a job.
  struct Slots {
    std::size_t all = 0;
    std::size_t free = 0;
    std::size_t own = 0;  ///< With a task of the job.
  };
  [[nodiscard]] Slots slots_of(const Job& job, const std::set<NodeId>& but, TimePoint now) const;
  [[nodiscard]] Slots slots_of(const Job& job, TimePoint now) const {
    return slots_of(job, job.unfit_nodes.all(), now);
  }
  /// Those that are in doubt, or refuse more than others: a free slot there may be of no use.
  [[nodiscard]] std::set<NodeId> unreliable_nodes(TimePoint now) const;
  /// The slots at the nodes of `other` that jobs whose turn comes after that of `job` have filled
  /// with tasks far shorter than its own, and shorter than `seconds_max`.
  [[nodiscard]] std::size_t slots_filled(const Job& other,
                                         const Job& job,
                                         double seconds_max,
                                         TimePoint now) const;
  /// Of `job` and the prediction jobs that wait before it for the slot time of their group, the one
  /// with the longest tasks. While that stands back for a training of its priority, so does `job`:
  /// it would else use up the group's turns.
  [[nodiscard]] const Job& longest_of_group(const Job& job) const;
  /// `job` or the `longest` of its group, which is found when first needed, if that awaits `other`.
  [[nodiscard]] const Job* who_awaits(const Job& job,
                                      const Job& other,
                                      std::optional<const Job*>& longest,
                                      TimePoint now) const;
  /// How many of `slots` are kept from `job` for `other`: as many as a round of it keeps at work,
  /// but from an equal no more than its weight is worth; one at least.
  [[nodiscard]] std::size_t claim_of(const Job& other, const Job& job, std::size_t slots) const;

  NodeRegistry& nodes_;
  const JobTable& jobs_;
  JobNodes job_nodes_;
  FairShare shares_;                                          // between the jobs that run
  std::unordered_map<TaskId, TaskCharge, TaskHash> charges_;  // of all offers that are out
  double seconds_per_work_ = 0;  // moving average over all tasks; 0 while unknown
  std::set<JobNumber> awaited_;  // all jobs that are expected, and some others
};

}  // namespace gradmill::coordinator
