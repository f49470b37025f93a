// Training: from round to round.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "coordinator/core/kinds/workload.h"
#include "coordinator/core/round/round.h"

namespace gradmill::coordinator {

/// A round that gave the next one its weights, and is not finished: its validation error is not
/// known yet, or not durable.
struct UnsavedRound {
  RoundReport report;
  Blob weights;
  std::shared_ptr<const ml::ServerState> server;
  std::map<std::string, NodeTally> tallies;  ///< Up to the end of this round, by host:port.
  bool validated = false;
};

/// An end that is decided and waits for the validation of the rounds before it.
struct DecidedEnd {
  JobState state = JobState::kSucceeded;
  EndReason end;
};

/// Each shard of a round is a task. Once all are in, the server makes its step and the next round
/// begins; validation runs beside it, some rounds behind.
class TrainingWork : public Workload {
 public:
  explicit TrainingWork(StoredJob& stored);

  /// After the last finished round; weights without their bytes once the job has ended.
  [[nodiscard]] const Checkpoint& durable() const { return durable_; }
  /// The rounds up to it, without tasks; none where the store alone has those of an ended job.
  [[nodiscard]] const std::vector<RoundReport>& finished() const { return finished_; }
  /// Of the last validated round, if they are not here.
  [[nodiscard]] std::optional<double> validation_error() const { return validation_error_; }
  /// After the last validated round: what durable() will be once all records are.
  [[nodiscard]] const Checkpoint& validated() const { return validated_; }
  /// Rounds that are not finished, oldest first.
  [[nodiscard]] const std::deque<UnsavedRound>& advanced() const { return advanced_; }
  /// The last round that gave the next one its weights.
  [[nodiscard]] std::uint32_t rounds_advanced() const {
    return durable_.round + static_cast<std::uint32_t>(advanced_.size());
  }
  /// Answers to come about rounds that were dropped, before those about the current ones.
  [[nodiscard]] std::size_t stale_steps() const { return stale_steps_; }
  [[nodiscard]] std::size_t stale_validations() const { return stale_validations_; }

  [[nodiscard]] WorkKind kind() const override { return WorkKind::kTraining; }
  [[nodiscard]] const char* name() const override { return "training"; }
  [[nodiscard]] std::string in_words() const override;
  [[nodiscard]] std::string done_in_words() const override;
  [[nodiscard]] std::string name_of(const Job& job, std::uint32_t task) const override;
  [[nodiscard]] double work_per_row(const Job& job) const override;
  [[nodiscard]] std::uint64_t rows_of_largest_task(const Job& job) const override;
  [[nodiscard]] double rows_at_a_time(const Job& job) const override;
  [[nodiscard]] std::uint64_t rows_of(const Job& job, std::uint32_t task) const override;
  [[nodiscard]] std::uint64_t done() const override { return validated_.round; }
  [[nodiscard]] bool has_had_turn(std::uint64_t before, std::uint32_t rounds) const override {
    return !conclusion_ && done() - before >= rounds;
  }
  [[nodiscard]] bool has_more() const override {
    return !conclusion_ && rounds_advanced() < plan().rounds;
  }
  void describe(const Job& job, std::uint32_t task, TaskOffer& offer) const override;

  void go_on(const WorkEvent& event) override;
  [[nodiscard]] std::optional<TimePoint> next_step(const Job& job) const override;
  void task_done(const WorkEvent& event, std::uint32_t /*task*/) override {
    complete_if_all_in(event);
  }
  void task_diverged(const WorkEvent& event, std::uint32_t task) override;
  void take(const WorkEvent& event, WorkNews news) override;
  void end_if_over(const WorkEvent& event) override;

  void stop(const WorkEvent& /*event*/) override {}
  void round_dropped(Job& job) override;
  void rewind() override;
  void saved(const WorkEvent& event, std::uint64_t ticket) override;

  [[nodiscard]] bool makes_model() const override { return true; }
  [[nodiscard]] bool has_result() const override { return durable_.round > 0; }
  [[nodiscard]] bool is_settled() const override {
    return stale_steps_ == 0 && stale_validations_ == 0;
  }
  Blob release() override;
  void check_invariants(const Job& job) const override;

 protected:
  [[nodiscard]] const TrainingPlan& plan() const { return specification_->training(); }
  /// After the last advanced round.
  [[nodiscard]] const Blob& weights() const { return round_weights_; }

  /// Asks for the server's step, if one is due and none is under way.
  void complete_if_all_in(const WorkEvent& event);
  /// Whether no step is made before more of the job is durable.
  [[nodiscard]] virtual bool waits_for_store(const WorkEvent& /*event*/) const { return false; }
  /// Gives the job tasks, since it has none.
  virtual void begin_tasks(const WorkEvent& event);
  /// The tasks whose results make the next step of the server; none until all of them are in.
  [[nodiscard]] virtual std::vector<std::uint32_t> tasks_of_step(const Round& round) const;
  /// The step is made: returns its report, and takes the job's tasks away if none of them is left.
  [[nodiscard]] virtual RoundReport close_step(const WorkEvent& event);

 private:
  [[nodiscard]] std::size_t awaiting_validation() const {
    return rounds_advanced() - validated_.round;
  }

  void hear(const WorkEvent& event, RoundAggregated news);
  void hear(const WorkEvent& event, const RoundDiverged& news);
  void hear(const WorkEvent& event, const StepFailed& news);
  void hear(const WorkEvent& event, const RoundValidated& news);
  void hear(const WorkEvent& event, const ValidationFailed& news);
  void hear(const WorkEvent& event, const BatchRowsSet& news);
  /// Whether the answer to an AggregateRound or ValidateRound is about a dropped round.
  [[nodiscard]] bool is_stale_step();
  [[nodiscard]] bool is_stale_validation();
  /// Whether an AggregateRound of this round is out.
  [[nodiscard]] bool is_advancing(std::uint32_t round) const;

  void end_late_round(const WorkEvent& event);
  void save_round(const WorkEvent& event, UnsavedRound& round, const ValidationResult& validation);
  /// Whether this round, which is validated_.round, is the best so far.
  void compare(const UnsavedRound& round, const ValidationResult& validation);
  /// Whether a validated round has a lower error than the best one, over fewer rows.
  [[nodiscard]] bool has_lower_error() const;
  void finish_round(const WorkEvent& event, Checkpoint checkpoint);
  /// Nothing more is trained; the job ends as soon as the rounds so far are validated.
  void conclude(const WorkEvent& event, DecidedEnd conclusion);
  void end_if_concluded(const WorkEvent& event);

  std::shared_ptr<const JobSpecification> specification_;
  Checkpoint durable_;
  std::vector<RoundReport> finished_;
  std::optional<double> validation_error_;
  Checkpoint validated_;
  std::deque<UnsavedRound> advanced_;
  std::deque<std::pair<std::uint64_t, Checkpoint>> unsaved_;  // by ticket
  Blob round_weights_;                                        // where the current round starts from
  std::shared_ptr<const ml::ServerState> server_;             // after the last advanced round
  bool advancing_ = false;                                    // an AggregateRound of it is out
  std::size_t stale_steps_ = 0;
  std::size_t stale_validations_ = 0;
  std::optional<DecidedEnd> conclusion_;
};

/// The job's training; null if it does something else.
[[nodiscard]] const TrainingWork* training_of(const Job& job);

}  // namespace gradmill::coordinator
