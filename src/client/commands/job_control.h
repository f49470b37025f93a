// Cancelling, pausing and resuming jobs.
#pragma once

#include "client/report/console.h"
#include "client/request/request.h"
#include "client/sdk/link/coordinator_client.h"

namespace gradmill::client {

/// Cancels, pauses or resumes a job and returns the exit code.
///
/// Cancelling and pausing wait until every node has acknowledged the command, and throw
/// Error(kFailed) after 30 seconds. Throws Error(kInvalidInput) if the job had already ended,
/// except that cancelling a cancelled job succeeds.
[[nodiscard]] int run(const ControlJobRequest& request,
                      CoordinatorClient& link,
                      const Console& console);

}  // namespace gradmill::client
