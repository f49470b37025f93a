// The options of the commands that predict table rows.
#pragma once

#include <optional>

#include "base/program/arguments.h"
#include "client/request/request.h"

namespace gradmill::client {

/// Adds --interval and --threshold.
void add_decision_options(program::CommandLine& line);
/// Returns the coverage given by --interval. Throws Error(kInvalidInput) unless it is in (0, 1).
[[nodiscard]] std::optional<double> read_interval(const program::Arguments& arguments);

/// Adds --keep, --interval, --threshold and the options for parsing tables.
void add_row_options(program::CommandLine& line);
/// Throws Error(kInvalidInput), naming the option, if a value is invalid.
[[nodiscard]] RowOptions read_row_options(const program::Arguments& arguments);

}  // namespace gradmill::client
