// Sample weights and class weights.
#pragma once

#include <algorithm>
#include <string_view>
#include <vector>

#include "model/signature.h"
#include "pipeline/options/training_options.h"

namespace gradmill::pipeline {

/// Returns whether a row's weight in `column` is zero. Throws Error(kInvalidInput), naming the
/// table as `data`, if it is not a non-negative number.
[[nodiscard]] bool is_weightless(const table::Column& column,
                                 std::uint32_t row,
                                 std::string_view data);

/// Removes the `rows` whose weight is zero. Throws like is_weightless(), and if all are zero.
void remove_weightless_rows(const table::Column& column, model::Rows& rows, std::string_view data);

/// Converts a positive weight of at most 1 to a float that is not zero.
[[nodiscard]] inline float stored_weight(double weight) {
  return static_cast<float>(std::max(weight, 1e-30));
}

/// Returns TrainingPlan::class_weights for classes whose sample weights have these `sums`. Throws
/// Error(kInvalidInput) for an unknown class.
[[nodiscard]] std::vector<double> class_factors(const std::vector<std::string>& labels,
                                                const ClassWeights& by_class,
                                                const std::vector<double>& sums);

}  // namespace gradmill::pipeline
