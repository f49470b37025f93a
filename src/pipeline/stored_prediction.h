// Batch prediction from stored tables to a stored file, which the nodes read and write in parallel.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "pipeline/prediction_job.h"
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
/// both are stored CSV or Parquet files, the input is large, and the plan has neither a backbone
/// nor a batch size. Throws Error(kInvalidInput), and the errors of `resolvers`.
[[nodiscard]] std::optional<PredictionJob> make_stored_prediction_job(StoredPrediction request,
                                                                      const PredictionPlan& plan,
                                                                      const Resolvers& resolvers);

}  // namespace gradmill::pipeline
