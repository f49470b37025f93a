// Argument parsing for `gradmill job submit`.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/request/request.h"

namespace gradmill::client {

/// Parses the arguments of `gradmill job submit`. See Command::Parse for the result and errors.
[[nodiscard]] std::optional<Request> parse_submit(const std::vector<std::string>& words);

}  // namespace gradmill::client
