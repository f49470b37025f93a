// What one file says of a table, before the others are known.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "table/dialect.h"
#include "table/table.h"

namespace gradmill::table {

/// Whether the first row has names, and what 1,234 means, goes by the rows of all files. Until then
/// that row is one of the table, and such a number is a text.
struct FileTable {
  std::string name;  ///< What messages call the file.
  Table table;
  Fields first_row;      ///< As it is written; empty if it cannot be a header.
  Fields comment_names;  ///< They count if there are no others.
  /// Rows of gaps alone above the first row, which are left out of `table` while that may be names.
  std::size_t gap_rows = 0;
  char delimiter = ',';
  std::optional<char> decimal;        ///< If a field has shown it.
  std::optional<char> voted_decimal;  ///< The same, unless the reader was given another one.
  bool has_ambiguous_numbers = false;
};

}  // namespace gradmill::table
