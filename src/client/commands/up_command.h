// A cluster on this machine, with its page, by one word.
#pragma once

#include "client/report/console.h"
#include "client/request/request.h"

namespace gradmill::client {

/// As Verb::Parse.
[[nodiscard]] std::optional<Request> parse_up(const std::vector<std::string>& words);
/// Until Ctrl-C, or the end of its coordinator, whose exit code it returns.
[[nodiscard]] int run(const UpRequest& request, CoordinatorClient& link, const Console& console);

}  // namespace gradmill::client
