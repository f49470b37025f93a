// The commands that control fault injection.
#pragma once

#include "client/report/console.h"
#include "client/request/request.h"
#include "client/sdk/link/coordinator_client.h"

namespace gradmill::client {

/// Configures fault injection on the target servers, prints their settings and returns the exit
/// code.
///
/// With a single target, a failure throws Error: kNotAllowed if the server was started without
/// fault injection, otherwise kUnreachable. With several targets, failures are listed in the table
/// and the first one determines the exit code.
[[nodiscard]] int run(const SetFaultsRequest& request,
                      CoordinatorClient& link,
                      const Console& console);
/// Turns off fault injection on the target servers. With a single target, a failure throws Error;
/// with several, failures are listed in the output.
[[nodiscard]] int run(const ClearFaultsRequest& request,
                      CoordinatorClient& link,
                      const Console& console);

}  // namespace gradmill::client
