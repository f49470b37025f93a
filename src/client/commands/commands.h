// Parsing and dispatching the client's commands.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/report/console.h"
#include "client/request/request.h"
#include "client/sdk/link/coordinator_client.h"

namespace gradmill::client {

/// The name under which the client was started. Both names accept all commands, and the positional
/// form `<coordinator_ip> <coordinator_port> <dir> ...`. Only `client` has that form as its help.
enum class InvokedAs { kClient, kGradmill };

/// Parses the command line, without the program name, into a request.
///
/// Returns std::nullopt after printing help or the version. Throws Error(kInvalidInput) naming the
/// invalid argument, or program::Completion if the shell requested completion.
[[nodiscard]] std::optional<Request> parse_request(const std::vector<std::string>& words,
                                                   InvokedAs invoked_as = InvokedAs::kClient);

/// Executes a parsed command and returns the process exit code. Throws Error if the command fails.
/// The run() overload of each request type follows the same convention.
[[nodiscard]] int run(const Request& request, CoordinatorClient& link, const Console& console);

}  // namespace gradmill::client
