// Commands about what jobs left.
#pragma once

#include "client/link/coordinator_client.h"
#include "client/report/console.h"
#include "client/request/request.h"

namespace gradmill::client {

/// Each as run() in commands.h. Throws Error(kNotFound) for a job that there is not, and
/// Error(kInvalidInput) if the output of a job is wanted that has not ended.
[[nodiscard]] int run(const JobOutputRequest& request,
                      CoordinatorClient& link,
                      const Console& console);
[[nodiscard]] int run(const DeleteJobRequest& request,
                      CoordinatorClient& link,
                      const Console& console);

}  // namespace gradmill::client
