// The `serve` command, which serves one model over HTTP.
//
// It supervises a private coordinator and compute node, so requests take the same path as on a
// cluster. The HTTP port offers only inference, and the RPC ports accept only this account.
#pragma once

#include "client/request/request.h"

namespace gradmill::client {

/// Parses the arguments of `gradmill serve`. Returns nullopt after printing help; throws
/// Error(kInvalidInput) for invalid arguments.
[[nodiscard]] std::optional<Request> parse_serve(const std::vector<std::string>& words);

}  // namespace gradmill::client
