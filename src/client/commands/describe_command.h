// client describe.
#pragma once

#include "client/link/coordinator_client.h"
#include "client/report/console.h"
#include "client/request/request.h"

namespace gradmill::client {

/// As run() in commands.h; it calls no coordinator.
[[nodiscard]] int run(const DescribeRequest& request,
                      CoordinatorClient& link,
                      const Console& console);

}  // namespace gradmill::client
