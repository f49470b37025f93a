// Argument parsing for `gradmill job` and `gradmill gc`.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "client/request/command.h"

namespace gradmill::client {

/// Returns the `gradmill job` subcommands, except for the read-only `list`, `show` and `stats`.
[[nodiscard]] std::span<const Command> job_subcommands();

/// Parses the arguments of `gradmill gc`. See Command::Parse for the result and errors.
[[nodiscard]] std::optional<Request> parse_collect_garbage(const std::vector<std::string>& words);

}  // namespace gradmill::client
