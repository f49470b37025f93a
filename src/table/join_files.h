// One table from those of its files.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "table/file_table.h"

namespace gradmill::table {

/// Decides what the files leave open, and puts their rows one after the other: by the names of the
/// columns, or else by place. See read_table() for `wanted` and for what is thrown.
[[nodiscard]] Table join_files(std::vector<FileTable> files, std::span<const std::string> wanted);

}  // namespace gradmill::table
