// Hive-style partitioning, in which a directory named `key=value` holds the value of a column.
#pragma once

#include <filesystem>
#include <span>
#include <string>
#include <string_view>

#include "table/table.h"

namespace gradmill::table {

/// Returns whether a directory's name has the form `key=value` and is not hidden.
[[nodiscard]] bool is_partition_name(std::string_view name);

/// Returns the partition directories directly above `file`: "a=1/b=2" for "x/a=1/b=2/part.csv".
[[nodiscard]] std::filesystem::path partition_directories(const std::filesystem::path& file);

/// Adds the partition keys of `files`, from which `table` was read, as its first columns, so that
/// the default label stays last.
///
/// A key is added if `options` names it or, when no columns are expected, if its value differs
/// between the files. A column in the files takes precedence. A table without a header only gets a
/// note, because its columns are identified by position.
void add_partition_columns(Table& table,
                           std::span<const std::string> files,
                           const ReadOptions& options);

}  // namespace gradmill::table
