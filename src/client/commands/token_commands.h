// The `token` commands, which manage join tokens and the certificates issued for them.
#pragma once

#include <span>

#include "client/request/command.h"

namespace gradmill::client {

[[nodiscard]] std::span<const Command> token_subcommands();

}  // namespace gradmill::client
