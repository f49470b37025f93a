// Training: the command that submits jobs.
#pragma once

#include "client/link/coordinator_client.h"
#include "client/report/console.h"
#include "client/request/request.h"

namespace gradmill::client {

/// Reads the data, trains here or follows the job at a coordinator, and writes what was asked for.
/// Returns the exit code; throws Error for what keeps the job from being submitted or followed.
[[nodiscard]] int run(const TrainRequest& request, CoordinatorClient& link, const Console& console);

}  // namespace gradmill::client
