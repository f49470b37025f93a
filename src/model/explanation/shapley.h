// Shapley values of a table's original columns for one prediction.
#pragma once

#include <cstddef>

#include "gradmill/explanation.h"
#include "model/model.h"

namespace gradmill::model {

/// Attributes the prediction for the zero-based `row` to the input columns.
///
/// The value of a subset of columns is the mean prediction when the other columns take the values
/// of background rows, which are sampled from `table` (Lundberg and Lee, "A Unified Approach to
/// Interpreting Model Predictions", 2017). Up to 8 columns, all subsets are evaluated. Beyond that,
/// each repeat uses one random column order and its reverse per background row (antithetic
/// sampling; Mitchell et al., "Sampling Permutations for Shapley Value Estimation", 2022).
///
/// `table` and `incomplete` come from Signature::prepare_table(). A classifier must return all
/// probabilities. The result does not depend on `run`. Throws Error(kInvalidInput) for invalid
/// options, too few rows, or a row that has no prediction.
[[nodiscard]] ShapleyResult shapley_values(const Model& model,
                                           const table::Table& table,
                                           const Rows& incomplete,
                                           std::size_t row,
                                           const ShapleyOptions& options,
                                           const PredictOptions& run);

}  // namespace gradmill::model
