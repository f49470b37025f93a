// The stages of a training job that come before fitting: read, embed, plan and encode.
#pragma once

#include <memory>

#include "job/kinds.h"

namespace gradmill::job {

/// Creates the kind of a job with a SourcePlan and a backbone. Its tasks embed batches of items,
/// and the other stages are computations of `preparer`. It commits the result of each, and ends by
/// naming its successor. Bad data fails the job with the reason kInvalidInputReason.
[[nodiscard]] std::unique_ptr<Kind> make_preparation_kind(const Definition& definition,
                                                          const DurableState& state,
                                                          std::shared_ptr<Preparer> preparer);

}  // namespace gradmill::job
