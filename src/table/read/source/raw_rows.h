// Keeps the original text of each row, so that a file can be returned with columns appended.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "table/read/source/dialect.h"

namespace gradmill::table {

/// The unparsed text of a table's data rows, recorded by the reader. Uses about as much memory as
/// the uncompressed file.
struct RawRows {
  Dialect dialect;
  std::optional<char> decimal;  ///< The file's decimal separator, if known.
  Fields names;                 ///< The column names; empty strings if the file has no header.
  std::string text;
  /// The byte offset at which each row starts in the table's unparsed text.
  std::vector<std::size_t> starts;

  /// Returns the original fields of the given table row, with quoting removed.
  [[nodiscard]] Fields fields_of(std::size_t row) const;
};

}  // namespace gradmill::table
