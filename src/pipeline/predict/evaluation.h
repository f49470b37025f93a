// Scores a model's predictions against the labels of its input.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <vector>

#include "base/diagnostic.h"
#include "ml/metrics/scores.h"
#include "pipeline/predict/prediction_input.h"

namespace gradmill::pipeline {

/// The true labels or values of an input.
struct GroundTruth {
  model::Rows rows;              ///< The rows that have a label, in ascending order.
  ml::Shard values;              ///< For each of `rows`; see Signature::ground_truth().
  Diagnostics warnings;          ///< About missing labels, and labels unknown to the model.
  std::vector<float> weights{};  ///< For each row of the input, or empty; see evaluation_weights().
};

/// Reads the labels of `input`. `model` names the model in messages. Throws Error(kInvalidInput) if
/// a table lacks a label column, or if no item is labelled with a class of the model.
[[nodiscard]] GroundTruth ground_truth(const PredictionInput& input,
                                       const model::Signature& signature,
                                       const std::string& model = "the model");
/// Likewise for images or texts, and a model with the classes `labels`.
[[nodiscard]] GroundTruth ground_truth(std::span<const Item> items,
                                       const std::vector<std::string>& labels,
                                       const std::string& model);

/// Returns a relative sample weight for each row of a prepared `table`, or nothing if the model or
/// the table has no weight column. Throws Error(kInvalidInput) unless the labelled rows have
/// non-negative weights that are not all zero. `name` overrides the model's column.
[[nodiscard]] std::vector<float> evaluation_weights(const table::Table& table,
                                                    const model::Signature& signature,
                                                    const std::string& name = "");

/// Returns the warning that the data lacks the weight column of a model.
[[nodiscard]] Diagnostic unweighted_warning(const std::string& column);

/// Adds the predictions for the rows from `first_row` on to `scores`. A row without a prediction
/// is skipped.
void score_predictions(ml::Scores& scores,
                       const GroundTruth& truth,
                       std::size_t first_row,
                       const PredictionsView& predictions);

/// Predicts `input` and returns all metrics, using GroundTruth::weights from `weights`. Throws like
/// ground_truth() and Model::predict().
[[nodiscard]] Metrics evaluate(const model::Model& model,
                               const PredictionInput& input,
                               std::vector<float> weights,
                               const model::PredictOptions& options);

}  // namespace gradmill::pipeline
