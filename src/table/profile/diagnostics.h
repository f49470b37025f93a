// Data quality checks that run during schema inference.
#pragma once

#include <span>

#include "table/profile/schema.h"
#include "table/profile/value_counts.h"
#include "table/table.h"

namespace gradmill::table {

/// Throws Error(kInvalidInput) if the label has 100,000 or more classes.
void check_class_count(const Schema& schema);

/// Throws Error(kInvalidInput) if a label column of names has a frequent NA, which could be a
/// class.
void check_marker_class(const Table& table, const Schema& schema);

/// Appends to schema.warnings the data problems that would silently produce a poor model, such as
/// label leakage or very rare classes, and sets schema.total and schema.suspects_leak.
/// `column_stats` has one entry per column; `label_counts` describes the first label column.
void add_data_warnings(const Table& table,
                       std::span<const ValueStats> column_stats,
                       const ValueCounts& label_counts,
                       Schema& schema);

/// Appends a warning that suggests regression if the classes are distributed like counts: they are
/// non-negative integers whose frequencies fall from the mode to a thin tail.
void warn_about_count_label(const ValueCounts& label_counts, Schema& schema);

/// Appends a warning for the first numeric feature that has an extreme outlier. Standardising such
/// a column makes its other values nearly equal, and leaving it unscaled can make training diverge.
void warn_about_feature_outliers(const Table& table,
                                 std::span<const ValueStats> column_stats,
                                 Schema& schema);

/// Warns if two classes are spellings of one value, such as yes and Yes, or 1 and 1.0.
void warn_about_label_spellings(Schema& schema);

/// Warns if `schema.classes` are too few, too many or very rare. add_data_warnings() includes this.
/// `table`, which `label_counts` describes, provides the weights and may be a sample.
void warn_about_classes(const Table& table, const ValueCounts& label_counts, Schema& schema);

// The sample of a table can reveal these problems only together with totals over all its rows.

[[nodiscard]] Diagnostic identifier_feature_warning(const std::string& column);
[[nodiscard]] Diagnostic totals_row_warning(const Column& label, Cell total);

/// Returns the message of the warning that `rows` rows have no usable label.
[[nodiscard]] std::string missing_labels_message(const Schema& schema, std::uint64_t rows);

/// Returns the warning that a numeric or date column has other values in `rows` rows.
[[nodiscard]] Diagnostic invalid_values_warning(const ColumnSummary& column,
                                                std::uint64_t rows,
                                                const std::string& example);

}  // namespace gradmill::table
