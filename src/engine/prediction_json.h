// JSON serialisation of predictions, shared by the command line and the HTTP API.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "protocol/prediction.h"

namespace gradmill::engine {

/// Returns a human-readable explanation of why `row` has no prediction.
[[nodiscard]] std::string prediction_error_message(const PredictionsView& predictions,
                                                   std::size_t row);

/// Appends the prediction for `row` to `to` as a JSON object.
///
/// The keys are `class`, `label`, `probability` and optionally `probabilities` for classification,
/// `value` or `values` for regression, `embedding`, and `error` if there is no prediction. `labels`
/// must already be quoted and escaped as JSON strings.
void append_json(std::string& to,
                 const PredictionsView& predictions,
                 std::size_t row,
                 const std::vector<std::string>& labels);

}  // namespace gradmill::engine
