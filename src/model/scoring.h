// Scores predictions against the ground truth, and applies decision thresholds.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "ml/metrics/scores.h"
#include "model/model.h"

namespace gradmill::model {

/// Creates an accumulator for the metrics of about `rows` predictions of a model.
[[nodiscard]] ml::Scores make_scores(const Signature& signature, std::uint64_t rows);

/// Computes metrics over the labelled rows of a table checked by Signature::prepare_table(). Rows
/// listed in `incomplete` are scored as having no prediction.
[[nodiscard]] Metrics measure(const Model& model,
                              const table::Table& table,
                              const PredictOptions& options,
                              const Rows& incomplete = {});

/// Returns each row's largest absolute error over its regression targets, or infinity if the row
/// has no prediction. All `rows` must have targets.
[[nodiscard]] std::vector<double> absolute_errors(const Model& model,
                                                  const table::Table& table,
                                                  const Rows& rows,
                                                  const PredictOptions& options);

/// Adds one prediction to `scores`, comparing it with row `row` of `truth`. An absent prediction
/// counts as an error in classification and is skipped in regression.
void add_score(ml::Scores& scores,
               const ml::Shard& truth,
               std::size_t row,
               const std::optional<RowPrediction>& predicted);

/// Applies a decision threshold: each row is assigned class `label` if its probability is at least
/// `threshold`, and otherwise the most probable other class. `layout` must include all
/// probabilities.
void apply_threshold(Predictions& predictions,
                     const PredictionLayout& layout,
                     std::size_t label,
                     double threshold);

}  // namespace gradmill::model
