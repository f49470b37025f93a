// Argument parsing for `gradmill model`.
#pragma once

#include <span>

#include "client/request/command.h"

namespace gradmill::client {

/// Returns the `gradmill model` subcommands that export models or modify the model registry.
[[nodiscard]] std::span<const Command> model_subcommands();

}  // namespace gradmill::client
