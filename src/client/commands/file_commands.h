// The `gradmill file` commands, which manage the cluster's versioned file store.
#pragma once

#include <span>

#include "client/request/command.h"

namespace gradmill::client {

/// Returns the subcommands of `gradmill file`.
[[nodiscard]] std::span<const Command> file_subcommands();

}  // namespace gradmill::client
