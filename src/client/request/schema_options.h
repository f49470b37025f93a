// Options that select the label column and override the inferred column types.
#pragma once

#include "base/program/arguments.h"
#include "table/profile/schema.h"

namespace gradmill::client {

inline constexpr const char* kTablesHelp =
    "one or more tables (CSV, TSV, .gz, NumPy, IDX) or a directory; - reads stdin";
inline constexpr const char* kRowWeightHelp = "column containing sample weights";

/// Adds the command-line options that override schema inference: --label, --ignore, --as and
/// --task.
void add_schema_options(program::CommandLine& line);
/// Reads the schema inference overrides --label, --ignore, --as and --task. Throws
/// Error(kInvalidInput) for a malformed value.
[[nodiscard]] table::SchemaOptions read_schema_options(const program::Arguments& arguments);

}  // namespace gradmill::client
