// Prediction jobs: the commands that submit and change them.
#pragma once

#include "client/report/console.h"
#include "client/request/request.h"
#include "client/sdk/link/coordinator_client.h"

namespace gradmill::client {

/// Submits a batch prediction job and, unless --no-wait was given, follows it and saves its
/// predictions to the --output file, if any. Returns the exit code.
[[nodiscard]] int run(const PredictFileRequest& request,
                      CoordinatorClient& link,
                      const Console& console);
/// Runs `embed` with a registered model, as a job. Returns the exit code.
[[nodiscard]] int run_embedding_job(const EmbedRequest& request,
                                    CoordinatorClient& link,
                                    const Console& console);
/// Changes the batch size of a prediction job and returns the exit code. Throws
/// Error(kInvalidInput) if the job is a training job or has ended.
[[nodiscard]] int run(const SetJobRequest& request,
                      CoordinatorClient& link,
                      const Console& console);

}  // namespace gradmill::client
