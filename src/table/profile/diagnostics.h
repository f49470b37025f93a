// Data quality checks that run during schema inference.
#pragma once

#include <span>

#include "table/profile/schema.h"
#include "table/profile/value_counts.h"
#include "table/table.h"

namespace gradmill::table {

/// Throws Error(kInvalidInput) if the label has 100,000 or more classes.
void check_class_count(const Schema& schema);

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

/// Warns about classes with very few rows. add_data_warnings() includes this.
/// Weighted `observations`, one per class, replace the row counts.
void warn_about_rare_classes(Schema& schema, const std::vector<double>& observations = {});

}  // namespace gradmill::table
