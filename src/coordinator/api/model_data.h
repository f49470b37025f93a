// Finds the data that a registered model was trained on.
#pragma once

#include <memory>
#include <string>

#include "coordinator/api/route.h"
#include "ml/metrics/scores.h"

namespace gradmill::coordinator::web {

/// Returns the job that trained `version`. Throws Error(kNotFound) if the version was imported or
/// the job was deleted.
[[nodiscard]] wire::GetJobResponse training_job_of(const Call& call, const ModelVersion& version);

/// Evaluates a succeeded training job again, on up to about `rows_max` validation or out-of-fold
/// rows. Throws Error(kNotFound) if its data is gone, and Error(kUnavailable) at capacity.
[[nodiscard]] ml::Scores evaluate_job(const Call& call,
                                      const wire::GetJobResponse& job,
                                      std::uint64_t rows_max);

/// Labelled rows that are ready for prediction, and the memory reserved for them.
struct ModelRows {
  std::unique_ptr<Uploads::Reservation> reservation;
  table::Table table;
  model::Rows incomplete;    ///< See Signature::prepare_table().
  bool is_held_out = false;  ///< Whether the rows are known to be validation rows.
};

/// Decodes a sample of the training job's validation rows, or else of its training rows. A job does
/// not keep texts, so a model with text columns gets its stored table instead. Throws like
/// evaluate_job(), and Error(kInvalidInput) for a model of images.
[[nodiscard]] ModelRows rows_of_model(const Call& call,
                                      const ModelVersion& version,
                                      const model::Signature& signature);

}  // namespace gradmill::coordinator::web
