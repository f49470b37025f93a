// Argument parsing for `gradmill explain`.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/request/request.h"

namespace gradmill::client {

/// Parses the arguments of `gradmill explain`. See Command::Parse for the result and errors.
[[nodiscard]] std::optional<Request> parse_explain(const std::vector<std::string>& words);

}  // namespace gradmill::client
