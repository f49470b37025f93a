// Predicting the rows of a job: a window of batches that goes along them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "coordinator/core/kinds/batches.h"
#include "coordinator/core/kinds/workload.h"

namespace gradmill::coordinator {

/// How far a prediction job is. Its rows are cut into the tasks of a round, some time ahead of the
/// nodes, and what is predicted from the first row on is saved from time to time.
struct PredictionProgress {
  std::uint64_t rows = 0;               ///< Of the whole job.
  PredictionLayout layout{};            ///< As its model says.
  std::uint32_t batch_rows = 0;         ///< Of batches to come.
  std::vector<PredictedRange> durable;  ///< In order from row 0 on, without their bytes.
  std::uint64_t rows_durable = 0;
  std::uint64_t wrong_durable = 0;  ///< Of these rows.
  std::uint64_t unlabelled_durable = 0;
  std::uint64_t rows_saved = 0;  ///< Durable, or on the way there.
  std::uint64_t wrong_saved = 0;
  std::uint64_t unlabelled_saved = 0;
  std::uint64_t rows_in = 0;        ///< Predicted, up to the first one that is not.
  std::uint64_t rows_cut = 0;       ///< Saved, or in batches.
  std::uint32_t rounds = 0;         ///< Begun since the coordinator's start.
  std::deque<Batch> batches;        ///< The tasks of the current round that are not saved.
  std::uint32_t batches_saved = 0;  ///< Of the round.
  std::uint32_t batches_in = 0;     ///< Of the round: those of rows_in.
  TimePoint begun_at{};             ///< At this start.
  TimePoint saved_at{};             ///< When the last range was given to be saved.

  /// A task of the current round that is not saved.
  [[nodiscard]] const Batch& batch(std::uint32_t task) const {
    return batches.at(task - batches_saved);
  }
};

class PredictionWork final : public Workload {
 public:
  explicit PredictionWork(StoredJob& stored);

  [[nodiscard]] const PredictionProgress& progress() const { return progress_; }

  [[nodiscard]] WorkKind kind() const override { return WorkKind::kPrediction; }
  [[nodiscard]] const char* name() const override { return "prediction"; }
  [[nodiscard]] std::string in_words() const override;
  [[nodiscard]] std::string done_in_words() const override;
  [[nodiscard]] std::string name_of(const Job& job, std::uint32_t task) const override;
  [[nodiscard]] double work_per_row(const Job& job) const override;
  [[nodiscard]] std::uint64_t rows_of_largest_task(const Job& job) const override;
  [[nodiscard]] double rows_at_a_time(const Job& /*job*/) const override { return 1; }
  [[nodiscard]] std::uint64_t rows_of(const Job& /*job*/, std::uint32_t task) const override {
    return progress_.batch(task).rows.count;
  }
  [[nodiscard]] std::uint64_t done() const override { return progress_.rows_in; }
  [[nodiscard]] bool has_had_turn(std::uint64_t before, std::uint32_t /*rounds*/) const override {
    return done() > before;
  }
  [[nodiscard]] bool has_more() const override { return progress_.rows_saved < progress_.rows; }
  void describe(const Job& job, std::uint32_t task, TaskOffer& offer) const override;

  void go_on(const WorkEvent& event) override;
  [[nodiscard]] std::optional<TimePoint> next_step(const Job& job) const override;
  void task_done(const WorkEvent& /*event*/, std::uint32_t /*task*/) override {}
  void task_diverged(const WorkEvent& event, std::uint32_t task) override;
  void take(const WorkEvent& event, WorkNews news) override;
  void end_if_over(const WorkEvent& event) override;

  void stop(const WorkEvent& event) override;
  void round_dropped(Job& job) override;
  void rewind() override {}
  void saved(const WorkEvent& event, std::uint64_t ticket) override;

  [[nodiscard]] bool makes_model() const override { return false; }
  [[nodiscard]] bool has_result() const override { return progress_.rows_durable > 0; }
  [[nodiscard]] bool is_settled() const override { return true; }
  Blob release() override;
  void check_invariants(const Job& job) const override;

 private:
  [[nodiscard]] const PredictionPlan& plan() const { return *specification_->prediction(); }
  /// The next rows become tasks of the round, while its window has room.
  void add_batches(const WorkEvent& event);
  /// Saves the first of what is predicted and unsaved, of which there is some.
  void save_range(const WorkEvent& event);
  [[nodiscard]] bool is_save_due(const WorkEvent& event) const;
  void save_if_due(const WorkEvent& event);
  /// Tasks that were never offered are tasks no more.
  void reclaim_batches(const WorkEvent& event);

  std::shared_ptr<const JobSpecification> specification_;
  Blob model_;
  PredictionProgress progress_;
  std::deque<std::pair<std::uint64_t, PredictedRange>> unsaved_;  // by ticket
};

/// How far the job's predictions are; null if it does something else.
[[nodiscard]] const PredictionProgress* prediction_of(const Job& job);

}  // namespace gradmill::coordinator
