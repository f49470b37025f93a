// Combines a weight column and class weights into one weight per row.
#pragma once

#include <vector>

#include "engine/options/training_options.h"
#include "model/signature.h"

namespace gradmill::engine {

struct RowWeights {
  /// For each row of a table: in (0, 1] for the chosen rows, otherwise 0. Empty if unweighted.
  std::vector<double> of_row{};
  std::vector<double> of_class{};  ///< See TrainingPlan::class_weights.
};

/// Returns RowWeights::of_row for a weight column, whose values in `rows` must be positive numbers.
[[nodiscard]] std::vector<double> column_weights(const table::Column& column,
                                                 const model::Rows& rows);

/// Returns the weights of the training `rows`. Throws Error(kInvalidInput) for an unknown class.
[[nodiscard]] RowWeights sample_weights(const table::Table& table,
                                        const table::Schema& schema,
                                        const model::Signature& signature,
                                        const model::Rows& rows,
                                        const TrainingOptions& options);

}  // namespace gradmill::engine
