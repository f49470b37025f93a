// Evaluating two model versions on the same rows before a promotion.
#pragma once

#include <optional>

#include "client/link/coordinator_client.h"
#include "client/report/console.h"
#include "client/request/request.h"

namespace gradmill::client {

/// Locally evaluates the model version to be promoted (`candidate`) and the version that currently
/// has the target alias, on the --validation table or, by default, on the validation set of
/// `candidate`.
///
/// Returns nullopt if there is no version to compare with, or if the recorded metrics already come
/// from the same rows and are not dominated by outliers. Throws Error(kInvalidInput) if the
/// versions cannot be compared, or if `candidate` is worse by the current version's primary metric.
[[nodiscard]] std::optional<wire::Remeasurement> reevaluate(const wire::ModelDetails& candidate,
                                                            const PromoteModelRequest& request,
                                                            CoordinatorClient& link,
                                                            const Console& console);

}  // namespace gradmill::client
