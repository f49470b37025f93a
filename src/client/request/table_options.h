// Declares rows of the pipeline's option table on a command line, and collects their values.
#pragma once

#include <string_view>

#include "base/program/arguments.h"
#include "pipeline/options/option_table.h"

namespace gradmill::client {

inline constexpr const char* kTablesHelp =
    "one or more tables (CSV, Parquet, Excel, JSON Lines, NumPy, IDX) or a directory; - reads "
    "stdin";

/// Declares `option` and its aliases.
void add_table_option(program::CommandLine& line, const pipeline::Option& option);
/// Returns the options of the table that were given: those of `group`, or by default all.
[[nodiscard]] OptionValues given_options(const program::Arguments& arguments,
                                         std::string_view group = {});

/// Adds the options for the format of prediction input, which keeps its bad rows.
void add_read_options(program::CommandLine& line);
/// Reads the options for the file format. Throws Error(kInvalidInput) for a bad value.
[[nodiscard]] table::ReadOptions parse_read_options(const program::Arguments& arguments);

}  // namespace gradmill::client
