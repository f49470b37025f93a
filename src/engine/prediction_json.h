// What a model says of a row as JSON, for the command line and the HTTP API alike.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "protocol/prediction.h"

namespace gradmill::engine {

/// Why a row has no prediction, for people.
[[nodiscard]] const char* why_none(const PredictionsView& predictions, std::size_t row);

/// Appends an object: `class`, `label`, `probability` and perhaps `probabilities`; or `value`,
/// `values` or `error`. `labels` are spelled as strings of JSON already.
void append_json(std::string& to,
                 const PredictionsView& predictions,
                 std::size_t row,
                 const std::vector<std::string>& labels);

}  // namespace gradmill::engine
