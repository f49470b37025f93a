// Recognises sample weights that count observations, as in a table from GROUP BY.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "table/profile/schema.h"
#include "table/table.h"

namespace gradmill::pipeline {

/// How validation treats weighted rows. With ordinary folds, a table of counts would be trained on
/// one outcome of an input, and validated on the opposite outcome.
enum class CountFolds {
  kOrdinary,  ///< The weights are not counts.
  kByInput,   ///< The outcomes of an input share a fold.
  /// Each row counts many observations, so every fold gets an equal part of its weight, as in a
  /// stratified split of those observations.
  kDivided,
};

/// Returns the names of the columns that are inputs of the model.
[[nodiscard]] std::vector<std::string> input_columns(const table::Schema& schema);

/// Classifies the usable `rows`, which must be in canonical order. Returns kOrdinary if the schema
/// has a group column or no weights, and kDivided only if the rows `are_all` rows of the table.
[[nodiscard]] CountFolds classify_weights(const table::Table& table,
                                          const table::Schema& schema,
                                          std::span<const std::uint32_t> rows,
                                          bool are_all);

}  // namespace gradmill::pipeline
