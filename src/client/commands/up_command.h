// The `up` command, which runs a coordinator, compute nodes and the web UI on this machine.
#pragma once

#include "client/report/console.h"
#include "client/request/request.h"

namespace gradmill::client {

/// Parses the arguments of `gradmill up`, which starts a local cluster. Returns nullopt after
/// printing help; throws Error(kInvalidInput) for invalid arguments.
[[nodiscard]] std::optional<Request> parse_up(const std::vector<std::string>& words);
/// Runs a coordinator and compute nodes as child processes until Ctrl-C is pressed or the
/// coordinator exits. Returns the coordinator's exit code.
[[nodiscard]] int run(const UpRequest& request, CoordinatorClient& link, const Console& console);

}  // namespace gradmill::client
