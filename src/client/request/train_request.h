// train: the short way to a model.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/request/request.h"

namespace gradmill::client {

/// As Verb::Parse.
[[nodiscard]] std::optional<Request> parse_train(const std::vector<std::string>& words);

}  // namespace gradmill::client
