// How jobs share the nodes.
#pragma once

#include "client/link/coordinator_client.h"
#include "client/report/console.h"
#include "client/request/request.h"

namespace gradmill::client {

/// Shows or sets the mode. As run() in commands.h.
[[nodiscard]] int run(const SchedulingRequest& request,
                      CoordinatorClient& link,
                      const Console& console);

}  // namespace gradmill::client
