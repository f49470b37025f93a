// Warnings about model input that differs from the training data.
#pragma once

#include <optional>
#include <set>

#include "base/diagnostic.h"
#include "table/encode/encoder.h"

namespace gradmill::model {

/// The most warnings about one table or request.
inline constexpr std::size_t kDriftWarningsMax = 5;

/// Returns the share of unseen values from which a column deserves a warning. It is high if the
/// column had many or rare categories in training.
[[nodiscard]] double tolerated_unseen_share(const table::EncodedColumn& known);

/// Returns the values of the labels that parse as numbers.
[[nodiscard]] std::set<double> numeric_labels(const std::vector<std::string>& labels);

/// Returns the most specific warning about how `column` differs from the feature `known`.
/// `labels` are the numeric class labels used to recognise a misplaced label column.
[[nodiscard]] std::optional<Diagnostic> column_drift_warning(const table::Column& column,
                                                             const table::EncodedColumn& known,
                                                             const table::Header& header,
                                                             const std::set<double>& labels);

/// Returns a warning if a date of `column` is valid only with its day and month exchanged.
[[nodiscard]] std::optional<Diagnostic> date_order_warning(const table::Column& column,
                                                           const table::EncodedColumn& known);

}  // namespace gradmill::model
