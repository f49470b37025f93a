// Concatenates parsed files into one table.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "table/read/source/file_table.h"

namespace gradmill::table {

/// Detects headers, applies TextFormat::na_values, and concatenates the rows of files as they are
/// read, so that memory does not grow with files times columns. Columns are matched by name if the
/// files have headers, and by position otherwise. Not thread-safe.
class FileJoiner {
 public:
  /// `options` must outlive this object.
  explicit FileJoiner(const ReadOptions& options) : options_(options) {}

  /// Throws Error(kInvalidInput) if the columns differ from those of the first file.
  void add(FileTable file);
  /// Throws Error(kInvalidInput) if there are files, but no data rows.
  [[nodiscard]] Table finish() &&;

 private:
  void take_later_header(FileTable& file);

  const ReadOptions& options_;
  std::optional<FileTable> first_;  // It receives the rows of the others.
  std::optional<bool> first_has_header_;
  std::set<std::string> first_names_;
  std::vector<std::size_t> empty_rows_;  // See FileTable; for each file.
};

/// Appends the rows of `file`, whose header is settled, to `all`, or moves it there if that is
/// unset. They may have no rows. Throws Error(kInvalidInput) if their columns differ.
void append_file(std::optional<FileTable>& all, FileTable file);

}  // namespace gradmill::table
