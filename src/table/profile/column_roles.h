// The steps of infer_schema() that choose the label, weight, split and feature columns. Each adds
// notes to the schema, and throws Error(kInvalidInput) if the options do not fit the table.
#pragma once

#include <cstddef>
#include <span>
#include <string>

#include "table/profile/schema.h"

namespace gradmill::table {

/// Looks up a column by name, then by 1-based position. An error blames `option`.
[[nodiscard]] std::size_t find_column(const Table& table,
                                      const std::string& name,
                                      const char* option);

/// Sets Schema::targets.
void find_targets(const Table& table, const SchemaOptions& options, Schema& schema);

/// Sets Schema::weight, and checks that the weights are non-negative numbers.
void find_weight(const Table& table, const SchemaOptions& options, Schema& schema);

/// Sets Schema::group and Schema::time. Requires the targets and the column summaries.
void find_split(const Table& table, const SchemaOptions& options, Schema& schema);

/// Sets ColumnSummary::is_used of every column. Requires all the steps above.
void choose_features(const Table& table,
                     const SchemaOptions& options,
                     std::span<const ValueStats> column_stats,
                     Schema& schema);

}  // namespace gradmill::table
