// The `train` command, which also implements `job submit train` and the positional form.
#pragma once

#include "client/report/console.h"
#include "client/request/request.h"
#include "client/sdk/link/coordinator_client.h"

namespace gradmill::client {

/// Reads the data, trains a model locally or on the cluster, and writes the requested outputs.
///
/// Returns the exit code. Throws Error if the input is invalid, local training fails, or the job
/// cannot be submitted or followed.
[[nodiscard]] int run(const TrainRequest& request, CoordinatorClient& link, const Console& console);

/// Returns whether one of the request's inputs must be on this machine. Local training reads
/// buckets in place, and a cluster also reads its stored files, unless ignored columns of local
/// tables must be found in them.
[[nodiscard]] bool needs_local_copy(const TrainRequest& request, const std::string& path);

}  // namespace gradmill::client
