// The `backup` and `restore` commands, which access a cluster's store directly.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/request/request.h"

namespace gradmill::client {

/// Parses the arguments of `backup`; see Command::Parse.
[[nodiscard]] std::optional<Request> parse_backup(const std::vector<std::string>& words);
/// Parses the arguments of `restore`; see Command::Parse.
[[nodiscard]] std::optional<Request> parse_restore(const std::vector<std::string>& words);

}  // namespace gradmill::client
