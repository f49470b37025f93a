// Whose turn it is: weighted fair shares of the nodes' slots.
//
// Start-time fair queueing (P. Goyal, H. M. Vin, H. Cheng: "Start-time Fair Queueing: A Scheduling
// Algorithm for Integrated Services Packet Switching Networks", SIGCOMM 1996), with many slots in
// place of one link as in SFQ(D) (W. Jin, J. Chase, J. Kaur: "Interposed Proportional Sharing for a
// Storage Service Utility", SIGMETRICS 2004).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <utility>

#include "coordinator/core/offer.h"
#include "protocol/job_priority.h"

namespace gradmill::coordinator {

enum class WorkKind { kTraining, kPrediction };

/// What a task is expected to cost, and later what it has cost.
struct TaskCost {
  double seconds = 0;  ///< Of a slot.
  double rows = 0;
};

/// Shares of slot time between jobs. A pure value without a clock; not thread-safe.
///
/// Of the jobs that wait, those of the highest priority are served. Among them each training job,
/// and all prediction jobs together, get slot time in proportion to their weight; that of the group
/// is the sum of its jobs'. Within the group it is rows, not time, that are shared out so: jobs of
/// equal weight answer queries at equal rates whatever their batches cost.
///
/// A job has a virtual time, what it was given over its weight, and the least is served next. It
/// neither saves up nor owes what it did not want or could not take: after such a time it goes on
/// at the virtual time of whoever was served last, together with all who fell behind with it. Tasks
/// that are out do not count for that, since what they are expected to cost may be wrong by far,
/// and this time never goes back.
///
/// In slot time a job goes on before that, by half of the longest recent task of whoever was
/// served. One of short rounds that uses less than its share would else never be ahead of long
/// tasks, and lose its slot to each of them.
///
/// Jobs that never want the same slots are kept in pools of their own, so that a job's time does
/// not depend on what others are given elsewhere. Without a word from regroup() all share one.
class FairShare {
 public:
  static constexpr int kNewPerTurn = 4;

  /// What a task was charged, for settle().
  struct Charge {
    JobNumber job = 0;
    double weight = 1;  ///< Over which the slot time went.
    TaskCost cost;
    std::uint64_t membership = 0;  ///< What was charged in another one counts no more.
    bool is_first = false;         ///< Of the job's tasks.
  };

  /// A new or resumed job; the next slot that it can take is its, unless kNewPerTurn
  /// have gone to new jobs since the older ones last had as much time as the longest task of
  /// these took: else a line of new jobs would leave them nothing.
  void add(JobNumber job, WorkKind kind, const JobPriority& priority);
  void remove(JobNumber job);
  /// The pool of each job, 0 for those not named. Who changes pools begins anew, as one that is
  /// added.
  void regroup(const std::map<JobNumber, std::uint64_t>& pools);
  /// The job has work again after it had none.
  void arrived(JobNumber job);
  /// The one of `waiting`, all known, whose turn it is; nothing if there is none.
  [[nodiscard]] std::optional<JobNumber> first(std::span<const JobNumber> waiting) const;
  /// Whether `job` is served before `other` if both wait.
  [[nodiscard]] bool precedes(JobNumber job, JobNumber other) const;
  /// The weight of the job, known, over that of all of its pool and priority.
  [[nodiscard]] double part_of(JobNumber job) const;
  /// A task of the job, known, is given a slot and will cost so much.
  [[nodiscard]] Charge charge(JobNumber job, const TaskCost& expected);
  /// It has cost so much; nothing if it came to nothing. The job may be gone.
  void settle(const Charge& charge, const TaskCost& cost);

  [[nodiscard]] bool knows(JobNumber job) const { return members_.contains(job); }

 private:
  /// A virtual time.
  struct Clock {
    double time = 0;
    double step = 0;  // by which the last task moved it on

    /// If it is behind `to`, moves it on by `lag`, but not more than a step beyond `to`.
    void move_up(double to, double lag);
  };
  struct Member {
    WorkKind kind = WorkKind::kTraining;
    JobPriority priority;
    std::uint64_t pool = 0;
    Clock clock{};                 // of slot time, or, of prediction jobs, of rows
    double unsettled = 0;          // what its tasks that are out have added to its slot time
    double unsettled_rows = 0;     // what they have added to its clock of rows
    double longest_task = 0;       // the most that a recent task has added to it
    std::uint64_t membership = 0;  // another one each time that it joins a tier
    int new_ones = 0;              // new_since_turn of its tier, once it had its first task
    bool fresh = true;             // nothing was given to it yet
  };
  /// The members of one pool and priority. Those of another priority are served before or after
  /// them, so that their virtual times say nothing of each other.
  struct Tier {
    double served = 0;    // the virtual time of whoever was served last
    double rearmost = 0;  // half of its longest task before that
    Clock group;          // that of all prediction jobs together
    double group_unsettled = 0;
    double rows_served =
        0;  // the virtual time, of rows, at which the last batch that was run began
    std::uint64_t group_weight = 0;
    std::uint64_t weight = 0;  // of all members
    int new_since_turn = 0;    // since nothing was owed to older jobs, up to kNewPerTurn
    double owed_to_older = 0;  // seconds, before a new job is first again
  };

  using TierKey = std::pair<std::uint64_t, std::int32_t>;  // pool and priority
  [[nodiscard]] static TierKey tier_of(const Member& member) {
    return {member.pool, member.priority.level};
  }
  void join_tier(Member& member);
  /// What a job that leaves has had beyond its turn, spread over all weights, moves on the time of
  /// whoever was served last, at most to that of the foremost job. New jobs begin there, and short
  /// ones that follow each other would else starve those that stay.
  void pass_lead_on(const Member& leaver);
  void leave_tier(const Member& member);
  /// Lower goes first, whatever the virtual times.
  [[nodiscard]] int rank(const Member& member) const;
  [[nodiscard]] double slot_time(const Member& member) const;
  /// Of all jobs that have the member's slot time.
  [[nodiscard]] double longest_task(const Member& member) const;
  /// Without the tasks that are out.
  [[nodiscard]] double settled_slot_time(const Member& member) const;

  std::map<JobNumber, Member> members_;
  std::map<TierKey, Tier> tiers_;
  std::uint64_t memberships_ = 0;  // so far
};

}  // namespace gradmill::coordinator
