// Concatenates parsed files into one table.
#pragma once

#include <vector>

#include "table/read/source/file_table.h"

namespace gradmill::table {

/// Detects headers, applies TextFormat::na_values, and concatenates the rows of `files`. Columns
/// are matched by name if the files have headers, and by position otherwise. Throws
/// Error(kInvalidInput) if the columns differ or there are no data rows.
[[nodiscard]] Table join_files(std::vector<FileTable> files, const ReadOptions& options);

/// Concatenates one or more tables whose headers are settled. They may have no rows. Throws
/// Error(kInvalidInput) if their columns differ.
[[nodiscard]] Table concatenate_files(std::vector<FileTable> files);

}  // namespace gradmill::table
