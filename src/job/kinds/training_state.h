// The durable state of training jobs, with the rules for the best round and for early stopping.
#pragma once

#include <chrono>
#include <cstdint>
#include <limits>
#include <memory>
#include <optional>

#include "job/kind.h"
#include "ml/training/server_optimizer.h"
#include "protocol/job_specification.h"
#include "protocol/validation_result.h"

namespace gradmill::job {

/// The weights and the server optimiser's state after a round. Cheap to copy.
struct ModelState {
  Blob weights;
  std::shared_ptr<const ml::ServerState> server = std::make_shared<const ml::ServerState>();
  ml::Stage stage{};  ///< For an ensemble: the fits of the current stage that `weights` lacks.
  std::optional<Digest> parameters{};  ///< See Summary::parameters.
};

/// A training job after its last validated round. Stored in entry 0.
struct TrainingState {
  Summary summary;
  ModelState model;
  Blob result;  ///< The weights of the best round if the job keeps that, else of the last round.
  std::uint64_t rows_left_out = 0;  ///< The validation rows that `result` could not be scored on.
  double best_cost = 0;  ///< The best round's error or metric; see ValidationResult::rank().
  double lowest_error = std::numeric_limits<double>::max();  ///< Of any round.

  [[nodiscard]] static TrainingState restore(const DurableState& durable);
  [[nodiscard]] Commit to_commit() const;

  /// Advances to the next round. Of equally good rounds, the earliest is the best.
  void add_round(const TrainingPlan& plan,
                 const RoundReport& report,
                 ModelState next,
                 const ValidationResult& validation);
  /// Returns the job's success if it has completed its rounds or stops early.
  [[nodiscard]] std::optional<Outcome> outcome(const TrainingPlan& plan) const;
};

/// A fit that shares its slot yields about once a second, which is too often to store.
inline constexpr std::chrono::seconds kCheckpointCommitInterval{5};

/// A fit that is not part of the weights yet. Stored in the entry fit_entry_key().
struct SavedFit {
  Blob data;  ///< The result if there is a report, else a checkpoint.
  std::optional<TaskReport> report{};

  [[nodiscard]] static SavedFit restore(const Entry& entry);
  [[nodiscard]] Entry to_entry() const;
};

[[nodiscard]] constexpr std::uint32_t fit_entry_key(std::uint32_t fit) { return fit + 1; }

}  // namespace gradmill::job
