// Argument parsing for the fault injection commands.
#pragma once

#include <span>

#include "client/request/command.h"

namespace gradmill::client {

/// Returns the `gradmill fault` subcommands that set and clear injected faults.
[[nodiscard]] std::span<const Command> fault_subcommands();

}  // namespace gradmill::client
