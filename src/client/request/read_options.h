// Options that override how table files are parsed.
#pragma once

#include "base/program/arguments.h"
#include "table/read/read_options.h"

namespace gradmill::client {

/// Adds --delimiter, --decimal, --header, --encoding, --na-values and --sheet.
void add_read_options(program::CommandLine& line);
/// Adds --on-bad-rows, for commands that can leave rows out.
void add_bad_rows_option(program::CommandLine& line);
/// Reads those of the above options that were given. Throws Error(kInvalidInput) for a bad value.
[[nodiscard]] table::ReadOptions parse_read_options(const program::Arguments& arguments);

}  // namespace gradmill::client
