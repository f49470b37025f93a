// The commands that add and remove compute nodes.
#pragma once

#include "client/report/console.h"
#include "client/request/request.h"
#include "client/sdk/link/coordinator_client.h"

namespace gradmill::client {

/// Adds a compute node to the cluster, prints its status and returns the exit code.
[[nodiscard]] int run(const JoinNodeRequest& request,
                      CoordinatorClient& link,
                      const Console& console);
/// Drains a node and removes it from the cluster. Waits without a timeout until its tasks finish or
/// the user interrupts. Returns the exit code; throws Error(kNotFound) for an unknown node.
[[nodiscard]] int run(const LeaveNodeRequest& request,
                      CoordinatorClient& link,
                      const Console& console);

}  // namespace gradmill::client
