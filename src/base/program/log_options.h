// Logging options shared by the servers.
#pragma once

#include "base/program/arguments.h"

namespace gradmill::program {

/// Adds the --log-format option.
void add_log_options(CommandLine& line);

/// Sets the process-wide log format from --log-format. Call it directly after parsing, before other
/// threads start. Throws Error(kInvalidInput) for an unknown format.
void apply_log_options(const Arguments& arguments);

}  // namespace gradmill::program
