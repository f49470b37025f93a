// Combines a weight column and class weights into one weight per row.
#pragma once

#include <string_view>
#include <vector>

#include "model/signature.h"
#include "pipeline/options/training_options.h"

namespace gradmill::pipeline {

struct RowWeights {
  /// For each row of a table: in (0, 1] for the chosen rows, otherwise 0. Empty if unweighted.
  std::vector<double> of_row{};
  std::vector<double> of_class{};  ///< See TrainingPlan::class_weights.
};

/// Returns RowWeights::of_row for a weight column, whose values in `rows` must be positive numbers.
[[nodiscard]] std::vector<double> column_weights(const table::Column& column,
                                                 const model::Rows& rows);

/// Removes the `rows` whose weight in `column` is zero. Throws Error(kInvalidInput), naming the
/// table as `data`, if a weight is not a non-negative number or all are zero.
void remove_weightless_rows(const table::Column& column, model::Rows& rows, std::string_view data);

/// Returns the weights of the training `rows`. Throws Error(kInvalidInput) for an unknown class.
[[nodiscard]] RowWeights sample_weights(const table::Table& table,
                                        const table::Schema& schema,
                                        const model::Signature& signature,
                                        const model::Rows& rows,
                                        const TrainingOptions& options);

/// Records the schema's weight column in `encoder`, or that there is none.
void set_weight_column(table::Encoder& encoder, const table::Schema& schema);

/// Returns RowWeights::of_class for classes whose sample weights have these `sums`.
[[nodiscard]] std::vector<double> class_factors(const std::vector<std::string>& labels,
                                                const ClassWeights& by_class,
                                                const std::vector<double>& sums);

}  // namespace gradmill::pipeline
