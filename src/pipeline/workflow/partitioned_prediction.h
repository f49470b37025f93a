// Batch prediction from stored files to a file, with a task per partition.
#pragma once

#include "pipeline/predict/class_decision.h"
#include "pipeline/predict/prediction_job.h"
#include "pipeline/predict/stored_output.h"
#include "pipeline/split/manifest.h"
#include "pipeline/split/stage_runner.h"

namespace gradmill::pipeline {

/// The content of PredictionPlan::source.
struct PredictionSource {
  Manifest input{};  ///< Its training files are predicted. They must satisfy has_ranges().
  table::ReadOptions reading{};      ///< Overrides the format that is stored with the model.
  std::vector<std::string> keep{};   ///< The columns to pass through, besides identifiers.
  std::uint64_t top = 0;             ///< See OutputOptions.
  std::optional<double> interval{};  ///< The coverage of the prediction intervals.
  bool is_parquet = false;           ///< Otherwise the output is CSV.
  std::optional<Threshold> threshold{};
  std::string destination{};  ///< The prefix in a bucket that gets the output, or empty.

  [[nodiscard]] std::string encode() const;
  /// Safe for untrusted bytes. Throws Error(kInvalidInput).
  [[nodiscard]] static PredictionSource decode(std::string_view bytes);
};

/// Creates the job for a model without a backbone. Throws Error(kInvalidInput) for an invalid plan.
[[nodiscard]] PredictionJob make_partitioned_prediction_job(const PredictionSource& source,
                                                            PredictionPlan plan);

/// Lets this process run the tasks of predict_partitions().
void register_prediction_stages();

/// The workflow of such a job; see replay(). Its output job::kFileOutput is a PredictionFile, which
/// has no chunks if the output has gone to a bucket.
void predict_partitions(const PredictionPlan& plan, StageRunner& runner, job::WorkflowStep& step);

}  // namespace gradmill::pipeline
