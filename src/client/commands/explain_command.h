// The `gradmill explain` command.
#pragma once

#include "client/report/console.h"
#include "client/request/request.h"
#include "client/sdk/link/coordinator_client.h"

namespace gradmill::client {

/// Prints the permutation importance of a model's columns, or their Shapley values for one row.
/// Computes them in this process, and returns the exit code.
[[nodiscard]] int run(const ExplainRequest& request,
                      CoordinatorClient& link,
                      const Console& console);

}  // namespace gradmill::client
