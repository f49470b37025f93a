// Building the submission of a prediction job.
#pragma once

#include "client/commands/submission.h"
#include "client/report/console.h"
#include "client/request/request.h"
#include "model/signature.h"
#include "protocol/prediction.h"

namespace gradmill::client {

/// Reads the input rows of a prediction job and splits them into shards for upload. Throws
/// Error(kInvalidInput), naming the file and row or --batch-size, for input that the coordinator
/// would reject.
[[nodiscard]] Submission prepare(const PredictFileRequest& request,
                                 const ServedModel& model,
                                 const model::Signature& signature);

/// Likewise for the images or texts in `paths`, which replace `request.file`.
[[nodiscard]] Submission prepare_items(const PredictFileRequest& request,
                                       const std::vector<std::string>& paths,
                                       const ServedModel& model,
                                       const model::Signature& signature,
                                       const Console& console);

}  // namespace gradmill::client
