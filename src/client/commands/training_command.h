// The `train` command, which also implements `job submit train` and the positional form.
#pragma once

#include "client/link/coordinator_client.h"
#include "client/report/console.h"
#include "client/request/request.h"

namespace gradmill::client {

/// Reads the data, trains a model locally or on the cluster, and writes the requested outputs.
///
/// Returns the exit code. Throws Error if the input is invalid, local training fails, or the job
/// cannot be submitted or followed.
[[nodiscard]] int run(const TrainRequest& request, CoordinatorClient& link, const Console& console);

/// Returns whether stored tables must be downloaded. A job on a cluster reads them itself, unless
/// they are joined with local tables whose ignored columns must stay on this machine.
[[nodiscard]] bool reads_data_here(const TrainRequest& request);

}  // namespace gradmill::client
