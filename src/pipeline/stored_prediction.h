// Batch prediction from stored tables to a stored file, which the nodes read and write in parallel.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "pipeline/predict/prediction_job.h"
#include "pipeline/submission.h"
#include "protocol/submit_options.h"

namespace gradmill::pipeline {

struct StoredPrediction {
  std::string path;  ///< The input: a file or directory, which need not be stored.
  StoredOutput output;
  std::vector<std::string> keep{};  ///< The columns to pass through, besides identifiers.
  table::ReadOptions reading{};     ///< Overrides the format that is stored with the model.
  bool allows_small_input = false;  ///< Otherwise the submitter reads a small table itself.
};

/// Returns the job in which the nodes read the input and write the output. Returns nullopt unless
/// both are CSV or Parquet files in the store or a bucket, stored input is large, and the plan has
/// neither a backbone nor a batch size. Output in a bucket has the format of the input, unless its
/// prefix has an extension. Throws Error(kInvalidInput), and the errors of `resolvers`.
[[nodiscard]] std::optional<PredictionJob> make_stored_prediction_job(StoredPrediction request,
                                                                      const PredictionPlan& plan,
                                                                      const Resolvers& resolvers);

/// Runs such a job, whose input and output are in `buckets`, in this process. `model` is its model
/// file. Returns the result and the number of rows.
[[nodiscard]] std::pair<PredictionFile, std::uint64_t> predict_between_buckets(
    const PredictionJob& job,
    const Blob& model,
    Buckets& buckets,
    const model::PredictOptions& options);

}  // namespace gradmill::pipeline
