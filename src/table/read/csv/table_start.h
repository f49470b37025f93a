// Finds a table's header below titles and key-value lines, and joins a header of several rows.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>

#include "table/read/source/dialect.h"

namespace gradmill::table {

/// The most rows that may precede a header.
inline constexpr std::size_t kTitleRowsMax = 100;

struct TableStart {
  std::size_t bytes = 0;  ///< Of the rows to skip. They include the header if `names` is set.
  std::string title{};    ///< The first field of these rows, unless they are only the header.
  Fields names{};         ///< The column names, if the header has several rows.
};

/// Examines `sample`, which may end mid-row, and whose body has `columns` fields per row. Rows are
/// skipped only if a header and data follow them. `expected` are the names that a model knows.
[[nodiscard]] TableStart find_table_start(std::string_view sample,
                                          const Dialect& dialect,
                                          std::size_t columns,
                                          std::span<const std::string> expected);

/// Returns how many `fields` match one of the `expected` names, apart from numbers.
[[nodiscard]] std::size_t count_expected_names(Fields fields,
                                               std::span<const std::string> expected);

}  // namespace gradmill::table
