// Jobs that process raw data in steps of parallel tasks.
#pragma once

#include <memory>

#include "job/kind_services.h"

namespace gradmill::job {

/// Creates a kind that performs the steps of Preparer::advance(), and commits the result of every
/// task. Bad data fails the job with the reason kInvalidInputReason.
[[nodiscard]] std::unique_ptr<Kind> make_workflow_kind(const Definition& definition,
                                                       const DurableState& state,
                                                       std::shared_ptr<Preparer> preparer);

}  // namespace gradmill::job
