// Argument parsing for `gradmill node`.
#pragma once

#include <span>

#include "client/request/command.h"

namespace gradmill::client {

/// Returns the `gradmill node` subcommands that add and remove compute nodes.
[[nodiscard]] std::span<const Command> node_subcommands();

}  // namespace gradmill::client
