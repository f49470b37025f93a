// Creates the built-in kinds of job: preparing data, training in rounds, ensembles and batch
// prediction.
#pragma once

#include <memory>

#include "job/kind_services.h"

namespace gradmill::evaluation {
class ValidationCacheBudget;
}

namespace gradmill::job {

/// Returns a validator that caches the job's validation rows within `budget`, which must outlive
/// it.
[[nodiscard]] RoundValidator make_validator(const Definition& definition,
                                            BlobLoader load,
                                            evaluation::ValidationCacheBudget& budget);

/// Returns the commit that creates a job. Errors of `load`, which provides its inputs, propagate.
[[nodiscard]] Commit initial_commit(const Definition& definition, const BlobLoader& load);

/// Creates the kind that continues from `state`, which includes at least the initial commit. Quick
/// enough to call under a lock.
[[nodiscard]] std::unique_ptr<Kind> make_kind(const Definition& definition,
                                              const DurableState& state,
                                              KindServices services);

/// Lets this process run the stages that these kinds create. Thread-safe and idempotent.
void register_training_stages();

}  // namespace gradmill::job
