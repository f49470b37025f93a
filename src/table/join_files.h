// Concatenates parsed files into one table.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "table/file_table.h"

namespace gradmill::table {

/// Detects headers, resolves ambiguous numbers, and concatenates the rows of `files`. Columns are
/// matched by name if the files have headers, and by position otherwise. `expected` lists known
/// column names, if any, to help header detection. Throws Error(kInvalidInput) if the columns
/// differ or there are no data rows.
[[nodiscard]] Table join_files(std::vector<FileTable> files, std::span<const std::string> expected);

}  // namespace gradmill::table
