// Argument parsing for `gradmill train`.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/request/request.h"

namespace gradmill::client {

/// Parses the arguments of `gradmill train`. See Command::Parse for the result and errors.
[[nodiscard]] std::optional<Request> parse_train(const std::vector<std::string>& words);

}  // namespace gradmill::client
