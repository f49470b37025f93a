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
  /// A column's distinct values and their frequencies, sorted independently of row order: numbers
  /// ascending, then strings bytewise. With more than 1000 values, strings that share a long prefix
  /// are ordered by checksum to avoid disk reads.
  std::vector<ValueCount> values;
  /// Number of distinct numeric values in the column. They sort before its strings.
  std::uint64_t numbers = 0;
  std::uint64_t missing = 0;  ///< Number of rows with a missing value.
};

/// Returns the distinct values of `column` with their frequencies.
[[nodiscard]] ValueCounts count_values(const Column& column);

/// Returns the first TextPool::kPrefixBytes bytes of each distinct string in `column`. `counts`
/// must be that column's value counts, from count_values(). The result is sorted bytewise. Its
/// views point into the column's storage.
[[nodiscard]] std::vector<std::string_view> distinct_text_prefixes(const Column& column,
                                                                   const ValueCounts& counts);

}  // namespace gradmill::table
