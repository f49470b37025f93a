// Univariate feature relevance: how strongly a single column is associated with the label.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "table/schema.h"
#include "table/table.h"

namespace gradmill::table {

/// Rows sorted by label and grouped by class or, for regression, by quantile of the target.
struct LabelGroups {
  std::span<const std::uint32_t> rows;
  /// For each row in label order, the zero-based index of its class or regression target quantile.
  std::vector<std::uint32_t> group_of_row;
};

/// Groups rows by their label. `rows` must be sorted by label, as by canonical_row_order(), and
/// must outlive the result.
[[nodiscard]] LabelGroups label_groups(const Table& table,
                                       const Schema& schema,
                                       std::span<const std::uint32_t> rows);

/// Scores a column's association with the label using Pearson's chi-squared test of its quantile
/// bins against the classes or regression target quantiles. Non-numeric cells form one extra bin.
/// Returns the z-score (chi2 - df) / sqrt(2 df), which is close to 0 for a column that is pure
/// noise.
[[nodiscard]] double relevance_score(const Column& column, const LabelGroups& labels);

}  // namespace gradmill::table
