// Writes and reads the fields of compact rows for Encoder. See compact_fields().
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "table/encode/encoder.h"

namespace gradmill::table {

/// Returns the number of whole days since 1970.
[[nodiscard]] double day_number(double seconds);

/// Returns the standardised bin edges of `input`, without those that a float cannot separate.
[[nodiscard]] std::vector<float> compact_edges(const NumericInput& input);

/// Writes two triangle waves per period; see NumericInput::periods.
void write_periodic_features(const NumericInput& input, double seconds, float* to);

/// Writes a column's fields to `to`. nullopt is a missing value, or an unknown category.
void write_compact(const NumericInput& input, std::optional<double> value, float* to);
void write_compact(const CategoricalInput& input, std::optional<std::size_t> index, float* to);

/// Recovers a cell from the fields of `column`, interning a category in `texts`.
[[nodiscard]] Cell read_compact(const EncodedColumn& column, const float* from, TextPool& texts);

}  // namespace gradmill::table
