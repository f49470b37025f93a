// The values of numeric and date columns on a common scale.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "table/table.h"

namespace gradmill::table {

/// Returns a cell's finite number or, if `date_format` is not empty, its date in Unix seconds.
/// Returns nullopt for any other cell.
[[nodiscard]] std::optional<double> number_at(const Column& column,
                                              std::size_t row,
                                              const std::string& date_format);

/// Counts the number_at() of all rows in `bins` equally wide bins from the least to the largest.
/// Returns nothing unless there are two distinct values.
[[nodiscard]] std::vector<std::int64_t> histogram(const Column& column,
                                                  const std::string& date_format,
                                                  std::size_t bins);

}  // namespace gradmill::table
