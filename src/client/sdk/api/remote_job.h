// Runs and controls jobs for the public Client. The functions throw the errors of Session::run().
#pragma once

#include <functional>
#include <stop_token>
#include <string>
#include <vector>

#include "client/sdk/link/coordinator_client.h"
#include "gradmill/client.h"
#include "pipeline/plan/training_job.h"
#include "pipeline/predict/prediction_job.h"
#include "protocol/job_specification.h"
#include "protocol/run_info.h"

namespace gradmill::client {

using StatusCallback = std::function<void(const wire::JobStatus&)>;

/// Polls until a job has ended, and returns its status with the reports of all rounds. Calls
/// ClientOptions::on_wait.
[[nodiscard]] wire::JobStatus await_job_end(CoordinatorClient& link,
                                            const ClientOptions& options,
                                            const std::string& id,
                                            const StatusCallback& on_status);

/// Sends a command and polls until it is no longer pending.
void apply_job_command(CoordinatorClient& link,
                       const std::string& id,
                       wire::JobCommand::type command);

struct RemoteResult {
  wire::JobStatus status;
  Blob output;  ///< The model file.
  table::Schema schema;
};

/// Submits a job with its `blobs`, waits for it, and downloads its result. A stop request cancels
/// the job. Throws Error(kFailed) if the job does not succeed.
[[nodiscard]] RemoteResult run_remote_job(const ClientOptions& options,
                                          const std::stop_token& stop,
                                          const pipeline::TrainingJob& job,
                                          const RunInfo& run,
                                          const StatusCallback& on_status);

/// Submits a job and collects its embeddings. Any error, such as an interruption, cancels the job.
[[nodiscard]] Predictions run_embedding_job(CoordinatorClient& link,
                                            const pipeline::PredictionJob& job,
                                            const ClientOptions& options);

}  // namespace gradmill::client
