// The fit of one network, as a single resumable task.
#pragma once

#include <memory>

#include "job/kinds.h"

namespace gradmill::job {

/// Returns the commit that creates a network job. Throws Error(kInvalidInput) if `fit`, the content
/// of NetworkPlan::fit, is malformed.
[[nodiscard]] Commit initial_network_commit(const Blob& fit);

/// Creates a kind with one round, whose output kWeightsOutput is the finished fit in the format of
/// ml/network/task.h.
[[nodiscard]] std::unique_ptr<Kind> make_network_kind(const Definition& definition,
                                                      const DurableState& state);

}  // namespace gradmill::job
