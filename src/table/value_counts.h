// Counts the occurrences of each distinct value in a column.
#pragma once

#include <cstdint>
#include <vector>

#include "table/table.h"

namespace gradmill::table {

struct ValueCount {
  Cell value;
  std::uint64_t rows = 0;
};

struct ValueCounts {
  /// The distinct values, sorted independently of row order: numbers ascending, then strings
  /// bytewise. With more than 1000 values, strings that share their in-memory prefix are ordered by
  /// checksum to avoid disk reads.
  std::vector<ValueCount> values;
  std::uint64_t numbers = 0;  ///< Number of distinct numeric values, which come first in `values`.
  std::uint64_t missing = 0;  ///< Number of rows with a missing value.
};

/// Returns the distinct values of `column` with their frequencies.
[[nodiscard]] ValueCounts count_values(const Column& column);

/// Returns the distinct strings in `counts`, in order, each truncated to TextPool::kPrefixBytes.
/// The views point into `column`.
[[nodiscard]] std::vector<std::string_view> distinct_text_prefixes(const Column& column,
                                                                   const ValueCounts& counts);

}  // namespace gradmill::table
