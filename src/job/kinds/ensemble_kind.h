// Training of an ensemble, optionally after a hyperparameter search.
#pragma once

#include <memory>

#include "job/kinds/round_pipeline.h"

namespace gradmill::job {

/// Creates a kind whose tasks are the fits of ml/ensemble/portfolio.h, one stage at a time.
///
/// Checkpoints and results are committed as they arrive. Results join the weights in index order,
/// one per round, so that the model after each round does not depend on timing. Only the
/// divergence of candidate 0 fails the job.
[[nodiscard]] std::unique_ptr<Kind> make_ensemble_kind(const TrainingSetup& setup,
                                                       const DurableState& state);

}  // namespace gradmill::job
