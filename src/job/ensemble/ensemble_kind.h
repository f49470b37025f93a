// Training of an ensemble.
#pragma once

#include <memory>

#include "job/kind_services.h"

namespace gradmill::job {

/// Creates a kind whose tasks are the fits of ml/ensemble/portfolio.h, one stage at a time.
///
/// Checkpoints and results are committed as they arrive, and each result is written once. The fits
/// are validated and reported in index order, so that the model after each of them does not depend
/// on timing. Only the divergence of candidate 0 fails the job.
[[nodiscard]] std::unique_ptr<Kind> make_ensemble_kind(const Definition& definition,
                                                       const DurableState& state,
                                                       const KindServices& services);

}  // namespace gradmill::job
