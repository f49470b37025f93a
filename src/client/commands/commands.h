// What the client does.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/link/coordinator_client.h"
#include "client/report/console.h"
#include "client/request/request.h"

namespace gradmill::client {

/// Reads the words after the program's name; nothing if help or the version was asked for. Throws
/// Error(kInvalidInput) that names the argument and its value, and program::Completion if that was
/// asked for.
[[nodiscard]] std::optional<Request> parse_request(const std::vector<std::string>& words);

/// Does what was asked for. Returns the exit code; throws Error for what cannot be done. As every
/// run() of a request.
[[nodiscard]] int run(const Request& request, CoordinatorClient& link, const Console& console);

}  // namespace gradmill::client
