// JSON serialisation of predictions, shared by the command line and the HTTP API.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "model/signature.h"
#include "protocol/prediction.h"

namespace gradmill::engine {

/// Returns a human-readable explanation of why `row` has no prediction.
[[nodiscard]] std::string prediction_error_message(const PredictionsView& predictions,
                                                   std::size_t row);

/// Returns a classifier's labels. A multi-label classifier has two per target, the negative first.
[[nodiscard]] std::vector<std::string> output_labels(const model::Signature& signature);

/// Returns the index in output_labels() of a multi-label classifier's prediction for `target`.
[[nodiscard]] inline std::size_t target_label_index(std::size_t target, double probability) {
  return 2 * target + (probability > 0.5 ? 1 : 0);
}

/// Appends the prediction for `row` to `to` as a JSON object.
///
/// The keys are `class`, `label`, `probability` and optionally `probabilities` for classification,
/// `value` or `values` for regression, `values` and `labels` for multi-label classification,
/// `embedding`, and `error` if there is no prediction. `labels` are the output_labels(), quoted and
/// escaped as JSON strings.
void append_json(std::string& to,
                 const PredictionsView& predictions,
                 std::size_t row,
                 const std::vector<std::string>& labels);

}  // namespace gradmill::engine
