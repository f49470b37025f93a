// Two versions of a model on the same rows.
#pragma once

#include <optional>

#include "client/link/coordinator_client.h"
#include "client/report/console.h"
#include "client/request/request.h"

namespace gradmill::client {

/// Measures `ours`, which is to be promoted, and the version that has the alias, in this process:
/// on the table that the request names, else on the validation rows of the first. Nothing if their
/// records are of the same rows and no single ones have decided them, or there is nothing to
/// compare. Throws Error(kInvalidInput) that says why it cannot, or that `ours` is worse by the
/// metric of the other.
[[nodiscard]] std::optional<wire::Remeasurement> remeasure(const wire::ModelDetails& ours,
                                                           const PromoteModelRequest& request,
                                                           CoordinatorClient& link,
                                                           const Console& console);

}  // namespace gradmill::client
