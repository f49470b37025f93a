// The `samples` command, which gives an installation the repository's sample data.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/request/request.h"

namespace gradmill::client {

/// Parses `gradmill samples`. Returns nullopt after printing help. The request overwrites nothing:
/// it throws Error(kInvalidInput) if a file exists with other content.
[[nodiscard]] std::optional<Request> parse_samples(const std::vector<std::string>& words);

}  // namespace gradmill::client
