// Batch prediction from a large stored table to a stored file, without moving either to the client.
#pragma once

#include <optional>

#include "client/commands/submission.h"
#include "client/report/console.h"
#include "engine/partition/partitioned_prediction.h"

namespace gradmill::client {

/// Returns the job in which the nodes read the input and write the output. Returns nullopt unless
/// both are stored CSV or Parquet files, the input is large, and the model has no backbone.
[[nodiscard]] std::optional<Submission> partitioned_prediction(const PredictFileRequest& request,
                                                               const ServedModel& model,
                                                               CoordinatorClient& link);

/// Saves or prints the file that such a job has written, and returns the name to report. Throws
/// Error(kInvalidInput) if `request` asks for another format or other columns.
std::string save_prediction_file(const engine::PredictionFile& file,
                                 const JobOutputRequest& request,
                                 CoordinatorClient& link,
                                 const Console& console);

}  // namespace gradmill::client
