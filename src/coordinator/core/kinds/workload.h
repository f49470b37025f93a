// What a job does. The scheduler knows nodes, slots, shares and offers; all else it asks of the
// work.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "coordinator/core/action.h"
#include "coordinator/core/nodes/node_registry.h"
#include "coordinator/core/offer.h"
#include "coordinator/core/record.h"
#include "coordinator/core/shares/fair_share.h"
#include "protocol/validation_result.h"

namespace gradmill::coordinator {

struct Job;

/// What the scheduler does for the work of its jobs.
class WorkHost {
 public:
  /// Makes a record of the job's progress durable, after those before it. Returns its ticket;
  /// Workload::saved() says when it is.
  virtual std::uint64_t save_progress(Job& job, Record record, TimePoint now, Actions& actions) = 0;
  /// Makes another record durable.
  virtual std::uint64_t save(Record record, Actions& actions) = 0;
  /// Ends the job, unless another change of its state was decided before.
  virtual void end(
      Job& job, JobState state, const EndReason& why, TimePoint now, Actions& actions) = 0;
  /// Begins a round of so many tasks.
  virtual void begin_round(Job& job, std::uint32_t number, std::size_t tasks, TimePoint now) = 0;
  /// The job's round had no task that waits, and has some now.
  virtual void tasks_came(Job& job, TimePoint now) = 0;
  /// Does without the current round, or without those of its tasks that are not done: cancels what
  /// is offered, and takes back what is queued.
  virtual void drop_round(Job& job, Actions& actions) = 0;
  virtual void skip_rest(Job& job, Actions& actions) = 0;
  /// What is queued at nodes is pending again.
  virtual void take_back_queued(Job& job) = 0;
  /// Most tasks of a round beyond the first that is not saved.
  [[nodiscard]] virtual std::size_t tasks_ahead() const = 0;
  /// Whether the job has waited too long for its last save, and begins nothing before it is
  /// durable.
  [[nodiscard]] virtual bool is_held_back(const Job& job, TimePoint now) const = 0;
  [[nodiscard]] virtual const NodeRegistry& nodes() const = 0;
  /// The job's tallies over all starts, by host:port.
  [[nodiscard]] virtual std::map<std::string, NodeTally> tallies(const Job& job) const = 0;

 protected:
  ~WorkHost() = default;
};

/// An event of a job: when, and where what follows from it goes.
struct WorkEvent {
  Job& job;
  WorkHost& host;
  TimePoint now;
  Actions& actions;
};

/// What the server's step gave.
struct Aggregation {
  Blob weights;
  std::shared_ptr<const ml::ServerState> server;
  double seconds = 0;
};

// Answers to what the work of a job asked for, and what users want of it.

/// The answers to AggregateRound: the round has given the next one its weights; these would not be
/// finite; or the step could not be made.
struct RoundAggregated {
  std::uint32_t round = 0;
  Aggregation step;
};
struct RoundDiverged {
  std::uint32_t round = 0;
};
struct StepFailed {
  std::string why;
};
/// The answers to ValidateRound.
struct RoundValidated {
  std::uint32_t round = 0;
  ValidationResult validation;
};
struct ValidationFailed {
  std::string why;
};
/// What no node has yet of a prediction job is to be cut into batches of so many rows.
struct BatchRowsSet {
  std::uint32_t batch_rows = 0;
};

using WorkNews = std::variant<RoundAggregated,
                              RoundDiverged,
                              StepFailed,
                              RoundValidated,
                              ValidationFailed,
                              BatchRowsSet>;

/// A kind of job, and how far one is: which tasks come next, when they make a whole, and how it
/// tells of itself. A single-threaded value that the scheduler changes by events alone.
class Workload {
 public:
  Workload() = default;
  Workload(const Workload&) = delete;
  Workload& operator=(const Workload&) = delete;
  virtual ~Workload() = default;

  [[nodiscard]] virtual WorkKind kind() const = 0;
  /// Of the kind: training, ensemble, search or prediction.
  [[nodiscard]] virtual const char* name() const = 0;
  /// For people: what is to be done, and after what of it the job goes on.
  [[nodiscard]] virtual std::string in_words() const = 0;
  [[nodiscard]] virtual std::string done_in_words() const = 0;
  /// A task of the current round, for people.
  [[nodiscard]] virtual std::string name_of(const Job& job, std::uint32_t task) const = 0;

  /// What a row costs, in no unit, and how many go at a time: what nodes are shared out by.
  [[nodiscard]] virtual double work_per_row(const Job& job) const = 0;
  [[nodiscard]] virtual double rows_at_a_time(const Job& job) const = 0;
  [[nodiscard]] virtual std::uint64_t rows_of(const Job& job, std::uint32_t task) const = 0;
  /// What the length of its tasks is judged by, since some may be small remainders.
  [[nodiscard]] virtual std::uint64_t rows_of_largest_task(const Job& job) const = 0;
  /// Rises as the job goes on; and whether it did enough since it was `before` to let others go on,
  /// if training is to have finished `rounds`.
  [[nodiscard]] virtual std::uint64_t done() const = 0;
  [[nodiscard]] virtual bool has_had_turn(std::uint64_t before, std::uint32_t rounds) const = 0;
  /// Whether tasks are to come.
  [[nodiscard]] virtual bool has_more() const = 0;
  /// Fills in what the offer of a task is about.
  virtual void describe(const Job& job, std::uint32_t task, TaskOffer& offer) const = 0;

  /// Something has happened while the job runs: begins what can begin, and ends what is complete.
  virtual void go_on(const WorkEvent& event) = 0;
  /// When it is to go on even if nothing happens, after `now`.
  [[nodiscard]] virtual std::optional<TimePoint> next_step(const Job& job) const = 0;
  virtual void task_done(const WorkEvent& event, std::uint32_t task) = 0;
  /// Nodes say that the task's loss is no longer finite, as often as it takes to believe it.
  virtual void task_diverged(const WorkEvent& event, std::uint32_t task) = 0;
  virtual void take(const WorkEvent& event, WorkNews news) = 0;
  /// Ends the job if all is done.
  virtual void end_if_over(const WorkEvent& event) = 0;

  /// A change of the job's state was decided: saves what is whole.
  virtual void stop(const WorkEvent& event) = 0;
  /// The current round is about to go.
  virtual void round_dropped(Job& job) = 0;
  /// The job goes on after what it has given to be saved.
  virtual void rewind() = 0;

  /// The record of the ticket is durable.
  virtual void saved(const WorkEvent& event, std::uint64_t ticket) = 0;

  /// Whether the job's success makes a version of a model, if that has a name.
  [[nodiscard]] virtual bool makes_model() const = 0;
  /// Whether it has come to anything that somebody is likely to fetch.
  [[nodiscard]] virtual bool has_result() const = 0;
  /// Whether every answer that it asked for is here.
  [[nodiscard]] virtual bool is_settled() const = 0;
  /// The job has ended: gives up what it has in memory, and returns its result, if that is weights.
  virtual Blob release() = 0;
  /// Aborts unless its books agree; only of jobs that run.
  virtual void check_invariants(const Job& job) const = 0;
};

/// The work of a job as it was found, or as it was submitted: then nothing is done of it.
[[nodiscard]] std::unique_ptr<Workload> work_of(StoredJob& stored);

}  // namespace gradmill::coordinator
