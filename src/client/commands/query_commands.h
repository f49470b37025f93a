// Read-only commands, which query the coordinator and print the response.
#pragma once

#include <string_view>
#include <utility>
#include <vector>

#include "client/request/command.h"

namespace gradmill::client {

/// Returns the read-only subcommands, each paired with its command group (such as `job`), in the
/// order in which --help lists them.
[[nodiscard]] std::vector<std::pair<std::string_view, Command>> query_commands();

}  // namespace gradmill::client
