// Builds a batch prediction job from a table and a model.
#pragma once

#include <string>
#include <vector>

#include "engine/read/item_set.h"
#include "model/signature.h"
#include "protocol/job_specification.h"

namespace gradmill::engine {

struct PredictionJob {
  JobSpecification specification;
  /// The serialised input shards, which the job specification refers to by digest.
  std::vector<Blob> blobs;
  std::vector<std::string> notes;  ///< One-line warnings about the input data.
};

/// Encodes and shards `table` into a job that predicts every row.
///
/// `table` and `incomplete` must come from Signature::prepare_table(). If `plan.batch_rows` is 0, a
/// default batch size is chosen. Throws Error(kInvalidInput) if the job exceeds a limit.
[[nodiscard]] PredictionJob make_prediction_job(const table::Table& table,
                                                const model::Rows& incomplete,
                                                const model::Signature& signature,
                                                PredictionPlan plan);

/// Like make_prediction_job(), for images or texts. The shards are kept in temporary files.
[[nodiscard]] PredictionJob make_item_job(std::span<const Item> items, PredictionPlan plan);

/// Returns the plan of a job that embeds items with the backbone of `model`. Throws
/// Error(kInvalidInput) if the model has no embeddings.
[[nodiscard]] PredictionPlan embedding_plan(ServedModel model);

/// Returns warnings about rows whose label is missing or unknown to the model. `labelled` lists the
/// rows that have a label; `model` is the model name to use in the messages.
[[nodiscard]] std::vector<std::string> label_warnings(const std::string& model,
                                                      const model::Signature& signature,
                                                      const table::Table& table,
                                                      const model::Rows& labelled);

}  // namespace gradmill::engine
