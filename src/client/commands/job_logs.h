// The `job logs` command.
#pragma once

#include "client/report/console.h"
#include "client/request/request.h"
#include "client/sdk/link/coordinator_client.h"

namespace gradmill::client {

/// Prints a job's event log and returns the exit code. With --follow, continues until the job ends.
///
/// Text output has one line per event. JSON output is an array, or JSON Lines with --follow.
[[nodiscard]] int run(const JobLogsRequest& request,
                      CoordinatorClient& link,
                      const Console& console);

}  // namespace gradmill::client
