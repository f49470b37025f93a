// Partial dependence (Friedman, "Greedy Function Approximation", 2001) on one of a table's columns.
#pragma once

#include <string>

#include "gradmill/explanation.h"
#include "model/model.h"

namespace gradmill::model {

/// Sets `column` to each of several values in a sample of the rows, and averages the predictions.
///
/// The arguments are as for permutation_importance(), but no labels are needed. The cost is at most
/// points * sample_rows predictions, and the result does not depend on `run`. Throws
/// Error(kInvalidInput) for invalid options, or if the column is unused, free text or empty.
[[nodiscard]] DependenceResult partial_dependence(const Model& model,
                                                  const table::Table& table,
                                                  const Rows& incomplete,
                                                  const std::string& column,
                                                  const DependenceOptions& options,
                                                  const PredictOptions& run);

}  // namespace gradmill::model
