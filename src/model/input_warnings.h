// Warnings about values that a model cannot use, or would misread. monitoring/drift.h compares the
// distributions of values.
#pragma once

#include <optional>
#include <set>

#include "base/diagnostic.h"
#include "table/encode/encoder.h"

namespace gradmill::model {

/// Returns whether `known` is a number and not a date. In records, only its missing values and
/// drift can cause a warning.
[[nodiscard]] bool is_plain_number(const table::EncodedColumn& known);

/// Returns the values of the labels that parse as numbers.
[[nodiscard]] std::set<double> numeric_labels(const std::vector<std::string>& labels);

/// Returns the most specific warning about how `column` differs from the feature `known`.
/// `labels` are the numeric class labels used to recognise a misplaced label column.
[[nodiscard]] std::optional<Diagnostic> column_warning(const table::Column& column,
                                                       const table::EncodedColumn& known,
                                                       const std::set<double>& labels);

/// Returns a warning if a date of `column` is valid only with its day and month exchanged.
[[nodiscard]] std::optional<Diagnostic> date_order_warning(const table::Column& column,
                                                           const table::EncodedColumn& known);

}  // namespace gradmill::model
