// Decides how a validation split treats rows that have identical inputs.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "table/profile/schema.h"
#include "table/table.h"

namespace gradmill::pipeline {

enum class RepeatedRows {
  /// There are no repeats, or they are separate observations of inputs that new rows will have too.
  kIndependent,
  /// Rows with identical inputs share a fold. A copy in another fold would reveal a row's label,
  /// and the other outcome in a table of counts would contradict it. Each fold gets an input.
  kShareFold,
  /// Each row counts many observations, so every fold gets an equal part of its weight, as in a
  /// stratified split of those observations.
  kSpanFolds,
};

/// Returns a hash of the input columns for each of `rows`.
[[nodiscard]] std::vector<std::uint64_t> input_hashes(const table::Table& table,
                                                      const table::Schema& schema,
                                                      std::span<const std::uint32_t> rows);

/// Classifies the usable `rows`, which must be in canonical order. Returns kIndependent if the
/// schema has a group column. `folds` is the number of validation folds. Takes O(n log n) time.
/// If `rows` are a random sample, `table_rows` is the size of their table.
[[nodiscard]] RepeatedRows classify_repeated_rows(const table::Table& table,
                                                  const table::Schema& schema,
                                                  std::span<const std::uint32_t> rows,
                                                  std::uint32_t folds,
                                                  std::size_t table_rows = 0);

}  // namespace gradmill::pipeline
