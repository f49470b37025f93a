// The `job output` and `job delete` commands.
#pragma once

#include "client/report/console.h"
#include "client/request/request.h"
#include "client/sdk/link/coordinator_client.h"

namespace gradmill::client {

/// Downloads a job's result (a model or predictions) and returns the exit code.
///
/// Throws Error(kNotFound) if the job does not exist or produced no model, and Error(kInvalidInput)
/// if it is a training job that has not ended.
[[nodiscard]] int run(const JobOutputRequest& request,
                      CoordinatorClient& link,
                      const Console& console);
/// Deletes a job and returns the exit code. Throws Error(kNotFound) if the job does not exist.
[[nodiscard]] int run(const DeleteJobRequest& request,
                      CoordinatorClient& link,
                      const Console& console);

}  // namespace gradmill::client
