// Resolves ambiguous decimal separators (is "7.492" about 7 or 7492?) using the training data.
#pragma once

#include <functional>
#include <span>
#include <string>

#include "table/encoder.h"
#include "table/table.h"

namespace gradmill::engine {

/// A callback that parses a table file with a given decimal separator. Called up to four times.
using TableParseFunction = std::function<table::Table(table::DecimalSeparator)>;

/// Parses a table with the decimal separator that best matches the data `encoder` was fitted on.
///
/// The best separator yields the fewest anomalies in numeric columns: text, implausible magnitudes,
/// or fractions in integer columns. Near ties keep the separator detected from the file itself.
/// Propagates exceptions from `read`.
[[nodiscard]] table::Table read_like_training_data(const table::Encoder& encoder,
                                                   const TableParseFunction& read);
/// Parses a table with the decimal separator that best matches the values in `training`.
[[nodiscard]] table::Table read_like_training_data(const table::Table& training,
                                                   const TableParseFunction& read);

/// Reads `files` into one table, choosing for each file the decimal separator that best matches the
/// training data.
[[nodiscard]] table::Table read_like_training_data(const table::Encoder& encoder,
                                                   std::span<const std::string> files);
[[nodiscard]] table::Table read_like_training_data(const table::Table& training,
                                                   std::span<const std::string> files);

}  // namespace gradmill::engine
