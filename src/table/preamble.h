// What stands above a table in its file.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "table/dialect.h"

namespace gradmill::table {

/// Excel's line `sep=;`, comments that begin with #, and the title of a report.
struct Preamble {
  std::size_t bytes = 0;
  Dialect dialect;  ///< Of the table below.
  bool has_comments = false;
  /// It ends with a comment that is as wide as a row, or has blank lines above a single column.
  bool may_have_rows = false;
  std::size_t gap_rows = 0;  ///< Rows of gaps alone. They are of the table unless names follow.
  std::string title;         ///< Its first field, if there is one.
  /// The last comment, if it has a field for each column, as the header of numpy.savetxt has.
  std::vector<std::string> names;
};

/// `sample` is the beginning of a file, and may end amid a row.
[[nodiscard]] Preamble preamble_of(std::string_view sample);

}  // namespace gradmill::table
