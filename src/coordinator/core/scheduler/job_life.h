// The states of a job, and what is durable of them and of its work.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "coordinator/core/action.h"
#include "coordinator/core/job/job_table.h"
#include "coordinator/core/kinds/workload.h"
#include "coordinator/core/scheduler/placement.h"
#include "coordinator/core/scheduler/save_tickets.h"
#include "coordinator/core/scheduler/scheduler_options.h"
#include "coordinator/core/scheduler/slot_shares.h"
#include "coordinator/core/scheduler/turns.h"

namespace gradmill::coordinator {

/// Starts jobs and changes their state. A change, or move, is decided, then recorded, and takes
/// effect once that is durable and, for some, all offers of the job are answered. It is also all
/// that the work of a job sees of the scheduler.
class JobLife final : public WorkHost {
 public:
  /// All must outlive it.
  JobLife(const SchedulerOptions& options,
          JobTable& jobs,
          NodeRegistry& nodes,
          SlotShares& slots,
          Placement& placement,
          const Turns& turns)
      : options_(options),
        jobs_(jobs),
        nodes_(nodes),
        slots_(slots),
        placement_(placement),
        turns_(turns) {}

  /// A job in line begins to run, in this state.
  void start(Job& job, JobState state, TimePoint now);
  /// Sends those back in line whose turn is over, and starts those whose turn has come.
  void take_turns(TimePoint now, Actions& actions);
  /// Of a job without a move; nothing happens where the command makes no sense.
  void obey(Job& job, JobCommand command, TimePoint now, Actions& actions);

  /// Ends the job if its work is complete.
  void end_if_over(Job& job, TimePoint now, Actions& actions);
  /// Fails the job if no node will ever finish this task of its round.
  void end_if_hopeless(Job& job, std::uint32_t shard, TimePoint now, Actions& actions);
  /// Tells the job's work once enough nodes have said that the task's loss is not finite.
  void end_if_diverged(Job& job, std::uint32_t shard, TimePoint now, Actions& actions);

  /// Decides on a change of state; what is not whole yet is dropped.
  void begin_move(Job& job, Transition move, TimePoint now, Actions& actions);
  /// Records the move. begin_move() does so itself, unless a version of a model is to be made
  /// first.
  void save_move(Job& job, TimePoint now, Actions& actions);
  /// The job's version was not measured to its end: the job obeys its pending command. It
  /// is measured anew when it runs again.
  void take_back_success(Job& job, TimePoint now, Actions& actions);
  void finish_move_if_settled(Job& job, TimePoint now, Actions& actions);

  /// The records up to `ticket` are durable.
  void saved(std::uint64_t ticket, TimePoint now, Actions& actions);
  [[nodiscard]] const SaveTickets& tickets() const { return tickets_; }

  /// Whether nothing that is still to come can be taken for another job of the same id.
  [[nodiscard]] bool is_forgettable(const Job& job) const;
  /// Some of those that are too many, and the others with the next calls.
  void forget_old_jobs(TimePoint now, Actions& actions);

  std::uint64_t save_progress(Job& job, Record record, TimePoint now, Actions& actions) override;
  std::uint64_t save(Record record, Actions& actions) override;
  void end(
      Job& job, JobState state, const EndReason& why, TimePoint now, Actions& actions) override;
  void begin_round(Job& job, std::uint32_t number, std::size_t tasks, TimePoint now) override;
  void tasks_came(Job& job, TimePoint now) override { slots_.tasks_came(job, now); }
  void drop_round(Job& job, Actions& actions) override;
  void skip_rest(Job& job, Actions& actions) override;
  void take_back_queued(Job& job) override { placement_.take_back_queued(job); }
  [[nodiscard]] std::size_t tasks_ahead() const override { return options_.tasks_ahead; }
  [[nodiscard]] bool is_held_back(const Job& job, TimePoint now) const override;
  [[nodiscard]] const NodeRegistry& nodes() const override { return nodes_; }
  [[nodiscard]] std::map<std::string, NodeTally> tallies(const Job& job) const override;

 private:
  void yield(Job& job, TimePoint now, Actions& actions);
  /// The job's move is durable and waits for nodes, which may take long. What was asked for since
  /// takes its place, so that a restart does not lose it.
  void redirect_move(Job& job, TimePoint now, Actions& actions);

  const SchedulerOptions& options_;
  JobTable& jobs_;
  NodeRegistry& nodes_;
  SlotShares& slots_;
  Placement& placement_;
  const Turns& turns_;
  SaveTickets tickets_;
};

}  // namespace gradmill::coordinator
