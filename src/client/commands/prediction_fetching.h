// Downloading the results of a prediction job.
#pragma once

#include <string>

#include "client/report/console.h"
#include "client/request/request.h"
#include "client/sdk/link/coordinator_client.h"

namespace gradmill::client {

/// Downloads the results of a prediction job and returns the exit code.
///
/// Predictions are streamed to stdout, or written to `request.output` once all have arrived. If the
/// job ends early, this is reported on stderr: stdout keeps the partial results, but no file is
/// written. See format_of_path() for the format.
[[nodiscard]] int write_predictions(const JobOutputRequest& request,
                                    const wire::GetJobResponse& job,
                                    CoordinatorClient& link,
                                    const Console& console);

}  // namespace gradmill::client
