// The `gradmill evaluate` command.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/report/console.h"
#include "client/request/request.h"
#include "client/sdk/link/coordinator_client.h"

namespace gradmill::client {

/// See Command::Parse.
[[nodiscard]] std::optional<Request> parse_evaluate(const std::vector<std::string>& words);

/// Evaluates the models in this process, prints the result, and returns the exit code.
[[nodiscard]] int run(const EvaluateRequest& request,
                      CoordinatorClient& link,
                      const Console& console);

}  // namespace gradmill::client
