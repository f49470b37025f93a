// Detects the lines that precede the table in a text file.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "table/dialect.h"

namespace gradmill::table {

/// The lines before a table: Excel's `sep=;` hint, `#` comments, blank lines and a report title.
struct Preamble {
  std::size_t bytes = 0;  ///< Length of the preamble, which is the offset of the table.
  Dialect dialect;        ///< The dialect of the table that follows.
  bool has_comments = false;
  /// Whether skipped lines might be data: the last comment has as many fields as a row, or blank
  /// lines precede a single-column table.
  bool may_have_rows = false;
  /// Number of skipped rows whose fields are all empty. They are data unless a header follows.
  std::size_t empty_rows = 0;
  std::string title;  ///< The first field of the title; empty if there is no title.
  /// Column names from the last comment line, as written by numpy.savetxt; empty if there are none.
  std::vector<std::string> names;
};

/// Parses the preamble from `sample`, the start of a file, which may end mid-row.
[[nodiscard]] Preamble parse_preamble(std::string_view sample);

}  // namespace gradmill::table
