// The `job scheduling` command.
#pragma once

#include "client/report/console.h"
#include "client/request/request.h"
#include "client/sdk/link/coordinator_client.h"

namespace gradmill::client {

/// Prints the scheduling mode, which decides how jobs share nodes, after changing it if the request
/// gives a new mode. Returns the exit code.
[[nodiscard]] int run(const SchedulingRequest& request,
                      CoordinatorClient& link,
                      const Console& console);

}  // namespace gradmill::client
