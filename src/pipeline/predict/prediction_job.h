// Builds a batch prediction job from a table and a model.
#pragma once

#include <string>
#include <vector>

#include "base/diagnostic.h"
#include "pipeline/predict/prediction_input.h"
#include "protocol/file_name.h"
#include "protocol/job_specification.h"

namespace gradmill::pipeline {

struct PredictionJob {
  JobSpecification specification;
  /// The serialised input shards, which the job specification refers to by digest.
  std::vector<Blob> blobs;
  Diagnostics warnings;           ///< One-line warnings about the input data.
  std::vector<FileRef> inputs{};  ///< The stored files that the nodes read, if any.
};

/// Encodes and shards `input` into a job that predicts every row, and that stores the row details.
///
/// If `plan.batch_rows` is 0, a default batch size is chosen. Throws Error(kInvalidInput) if the
/// job exceeds a limit, and like ground_truth() if the plan is labelled.
[[nodiscard]] PredictionJob make_prediction_job(const PredictionInput& input,
                                                const model::Signature& signature,
                                                PredictionPlan plan);

/// Like make_prediction_job(), for images or texts. The shards are kept in temporary files.
[[nodiscard]] PredictionJob make_item_job(std::span<const Item> items, PredictionPlan plan);

/// Returns the plan of a job that embeds items with the backbone of `model`. Throws
/// Error(kInvalidInput) if the model has no embeddings.
[[nodiscard]] PredictionPlan embedding_plan(ServedModel model);

}  // namespace gradmill::pipeline
