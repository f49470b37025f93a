// The `describe` command.
#pragma once

#include "client/report/console.h"
#include "client/request/request.h"
#include "client/sdk/link/coordinator_client.h"

namespace gradmill::client {

/// Reads a table or image set and prints its inferred schema and data warnings, without contacting
/// a coordinator. Returns the exit code; throws Error if the table cannot be read.
[[nodiscard]] int run(const DescribeRequest& request,
                      CoordinatorClient& link,
                      const Console& console);

}  // namespace gradmill::client
