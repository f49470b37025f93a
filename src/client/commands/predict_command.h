// The `predict` command.
#pragma once

#include "client/link/coordinator_client.h"
#include "client/report/console.h"
#include "client/request/request.h"

namespace gradmill::client {

/// Predicts rows with a local or registered model, and writes the predictions to stdout or a CSV
/// file. With --labelled, also reports metrics. Returns the exit code; throws Error on bad input.
[[nodiscard]] int run(const PredictRequest& request,
                      CoordinatorClient& link,
                      const Console& console);

}  // namespace gradmill::client
