// The intermediate result of reading one file of a possibly multi-file table.
#pragma once

#include <string>
#include <vector>

#include "table/read/source/dialect.h"
#include "table/table.h"

namespace gradmill::table {

/// A parsed file before header detection. The detection uses the rows of all files, so until
/// a FileJoiner has them, a possible header is stored as a data row.
struct FileTable {
  std::string name;  ///< The file name to use in messages.
  Table table;
  Fields first_row;      ///< The raw fields of the first row; empty if it cannot be a header.
  Fields comment_names;  ///< Column names from a leading comment, used if there is no header.
  /// Number of rows at the start of a file whose fields are all empty. They are omitted from the
  /// parsed table, and restored if the file turns out to have no header.
  std::size_t empty_rows = 0;
};

}  // namespace gradmill::table
