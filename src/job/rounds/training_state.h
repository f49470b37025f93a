// The durable state of training in rounds, with the rules for the best round and for early
// stopping.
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
};

/// A training job after its last validated round. Stored in entry 0.
struct TrainingState {
  Summary summary;
  ModelState model;
  Blob result;  ///< The weights of the best round if the job keeps that, else of the last round.
  double best_cost = 0;  ///< The best round's error or metric; see ValidationResult::rank().
  double lowest_error = std::numeric_limits<double>::max();  ///< Of any round.

  [[nodiscard]] static TrainingState restore(const DurableState& durable);
  [[nodiscard]] Commit to_commit() const;

  /// Advances to the next round. Of equally good rounds, the earliest is the best.
  void add_round(const RoundsPlan& plan,
                 const RoundReport& report,
                 ModelState next,
                 const ValidationResult& validation);
  /// Returns the job's success if it has completed its rounds or stops early.
  [[nodiscard]] std::optional<Outcome> outcome(const RoundsPlan& plan) const;
};

/// Returns the success of a training job, with a remark if it has skipped validation rows.
[[nodiscard]] Outcome training_success(const std::string& message, const Summary& summary);

/// Returns the failure of a training job whose numbers are no longer finite.
[[nodiscard]] Outcome divergence(const std::string& cause, const Summary& summary);

}  // namespace gradmill::job
