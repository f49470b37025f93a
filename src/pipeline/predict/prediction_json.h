// The JSON form of a prediction.
#pragma once

#include <string>

#include "base/diagnostic.h"
#include "pipeline/predict/output_columns.h"

namespace gradmill::pipeline {

/// Quotes `text` as a JSON string that is safe to print. Invalid UTF-8 is replaced.
[[nodiscard]] std::string json_string(const std::string& text);

/// Returns a warning as a JSON object, in the form of the IDL type Diagnostic.
[[nodiscard]] std::string diagnostic_json(const Diagnostic& warning);

/// Appends a prediction to `to` as the members of a JSON object, without its braces.
///
/// A classifier has `class`, `label` and `probability`, and may have `top` and `probabilities`. A
/// regressor has `value` or `values`, and may have `lower` and `upper`. A multi-label classifier
/// has `values` and `labels`. Other models have `embedding`.
void append_json_members(std::string& to,
                         const RowPrediction& prediction,
                         const OutputNames& names,
                         const OutputOptions& options);

}  // namespace gradmill::pipeline
