// The task that runs a whole fit.
#pragma once

#include "job/kind_services.h"

namespace gradmill::job {

/// Returns the task that runs one fit of an ensemble.
[[nodiscard]] Task fit_task(const Definition& definition, TaskKey key, const ml::FitSpec& spec);

/// Returns the request of a fit, with any initial weights. Errors of `load` propagate.
[[nodiscard]] ml::FitRequest fit_request(const EnsemblePlan& plan,
                                         const ml::FitSpec& spec,
                                         const BlobLoader& load);

/// Returns the TaskInput::attachments of the fits of `learner`.
[[nodiscard]] std::vector<Blob> fit_attachments(const EnsemblePlan& plan,
                                                const ml::Learner& learner);

}  // namespace gradmill::job
