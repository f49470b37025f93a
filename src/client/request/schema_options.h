// What users say of a table and its columns.
#pragma once

#include "program/arguments.h"
#include "table/schema.h"

namespace gradmill::client {

inline constexpr const char* kTablesHelp =
    "a table (CSV and its kin, .gz, NumPy, IDX), several, or a folder; - is stdin";
inline constexpr const char* kRowWeightHelp = "the column that says how much each row counts";

/// Adds --label, --ignore, --as and --task.
void add_schema_options(program::CommandLine& line);
/// Throws Error(kInvalidInput).
[[nodiscard]] table::SchemaWishes schema_wishes_in(const program::Arguments& arguments);

}  // namespace gradmill::client
