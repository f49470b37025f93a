// Commands that take nodes in and out.
#pragma once

#include "client/link/coordinator_client.h"
#include "client/report/console.h"
#include "client/request/request.h"

namespace gradmill::client {

/// Each as run() in commands.h. Throws Error(kNotFound) for a node that the coordinator does not
/// have.
[[nodiscard]] int run(const JoinNodeRequest& request,
                      CoordinatorClient& link,
                      const Console& console);
/// Returns once the node has no tasks, however long that takes, or the user interrupts.
[[nodiscard]] int run(const LeaveNodeRequest& request,
                      CoordinatorClient& link,
                      const Console& console);

}  // namespace gradmill::client
