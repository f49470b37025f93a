// The `gc` command.
#pragma once

#include "client/report/console.h"
#include "client/request/request.h"
#include "client/sdk/link/coordinator_client.h"

namespace gradmill::client {

/// Asks the coordinator to garbage-collect old jobs and unreferenced files, and prints what was
/// deleted (or would be, in a dry run). Returns the exit code.
[[nodiscard]] int run(const CollectGarbageRequest& request,
                      CoordinatorClient& link,
                      const Console& console);

}  // namespace gradmill::client
