// The commands that manage user accounts for the web UI and the HTTP API.
#pragma once

#include <span>

#include "client/request/command.h"

namespace gradmill::client {

/// Returns the subcommands of `gradmill user`.
[[nodiscard]] std::span<const Command> user_verbs();

}  // namespace gradmill::client
