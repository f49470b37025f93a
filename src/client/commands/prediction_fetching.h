// Downloading the results of a prediction job.
#pragma once

#include <string>

#include "client/link/coordinator_client.h"
#include "client/report/console.h"
#include "client/request/request.h"

namespace gradmill::client {

/// Validates the --output path for predictions before any work starts. Throws Error(kInvalidInput)
/// if it is not writable, is a model file or has a model extension. Standard output is accepted.
void check_prediction_output(const std::string& path);

/// Downloads the results of a prediction job and returns the exit code.
///
/// Predictions are streamed to stdout, or written to `request.output` once all have arrived. If the
/// job ends early, this is reported on stderr: stdout keeps the partial results, but no file is
/// written. See prediction_format() for the format.
[[nodiscard]] int write_predictions(const JobOutputRequest& request,
                                    const wire::GetJobResponse& job,
                                    CoordinatorClient& link,
                                    const Console& console);

}  // namespace gradmill::client
