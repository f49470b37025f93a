// Batch prediction.
#pragma once

#include <memory>

#include "job/kind_services.h"

namespace gradmill::job {

/// Creates a kind that slides a bounded window of batches over the job's rows. It periodically
/// merges the leading finished batches into an output, so its Summary is all the state it needs.
[[nodiscard]] std::unique_ptr<Kind> make_prediction_kind(const Definition& definition,
                                                         const DurableState& state);

/// Returns how a job ends that has predicted all its rows.
[[nodiscard]] Outcome prediction_outcome(const PredictionPlan& plan, const Summary& summary);

}  // namespace gradmill::job
