// The `token` commands, which manage join tokens and the certificates issued for them.
#pragma once

#include <span>
#include <vector>

#include <wire/coordinator_types.h>

#include "client/report/console.h"
#include "client/request/command.h"

namespace gradmill::client {

[[nodiscard]] std::span<const Command> token_subcommands();

/// Warns if some of `logins` belong to no user.
void warn_of_unowned_logins(const std::vector<wire::Credential>& logins, const Console& console);

}  // namespace gradmill::client
