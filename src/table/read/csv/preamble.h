// Detects the lines that precede the table in a text file.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "table/read/source/dialect.h"
#include "table/read_options.h"

namespace gradmill::table {

/// The lines before a table: Excel's `sep=;` hint, `#` comments, blank lines and titles.
struct Preamble {
  /// The number of bytes of comments, titles and blank lines before the table starts.
  std::size_t bytes = 0;
  Dialect dialect;  ///< The table's CSV dialect, such as its field delimiter.
  bool has_comments = false;
  /// Whether the lines skipped at the start of a CSV file might be data: the last comment has as
  /// many fields as a row, or blank lines precede a single-column table.
  bool may_have_rows = false;
  /// Number of rows skipped at the start of a CSV file whose fields are all empty. They are data
  /// unless a header follows.
  std::size_t empty_rows = 0;
  /// The first field of a title line above the table; empty if the file has no title.
  std::string title;
  /// Column names from the last comment line above a table, as written by numpy.savetxt; empty if
  /// there are none.
  std::vector<std::string> names;
  /// The column names if the header has several rows, which `bytes` then includes.
  std::vector<std::string> header;
};

/// Parses the comments, title and blank lines that precede a table from `sample`, the start of a
/// file, which may end mid-row.
[[nodiscard]] Preamble parse_preamble(std::string_view sample, const ReadOptions& options);

}  // namespace gradmill::table
