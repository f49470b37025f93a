// Argument parsing for `gradmill predict` and `gradmill embed`.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/request/request.h"

namespace gradmill::client {

/// Parses the arguments of `gradmill predict`. See Command::Parse for the result and errors.
[[nodiscard]] std::optional<Request> parse_predict(const std::vector<std::string>& words);
/// Likewise for `gradmill embed`.
[[nodiscard]] std::optional<Request> parse_embed(const std::vector<std::string>& words);

}  // namespace gradmill::client
