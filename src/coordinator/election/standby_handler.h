// The RPC and HTTP responses of a coordinator that is not the leader.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include <thrift/TProcessor.h>

#include "net/http/connection.h"

namespace gradmill::coordinator {

/// Returns nullopt while this coordinator may serve requests, and otherwise the leader's HOST:PORT,
/// optionally followed by a space and further text, or an empty string if the leader is unknown.
/// Must be thread-safe.
using Referral = std::function<std::optional<std::string>()>;

/// Passes new RPC connections to `leader`, or rejects their `hello` with the referral.
[[nodiscard]] std::shared_ptr<apache::thrift::TProcessorFactory> with_rpc_referral(
    Referral referral, std::shared_ptr<apache::thrift::TProcessorFactory> leader);

/// Passes HTTP requests to `leader()`, or rejects them with status 503 and the referral. Liveness
/// probes always succeed. `leader` is called only if there is no referral.
[[nodiscard]] std::unique_ptr<http::Handler> with_http_referral(
    Referral referral, std::function<http::Handler&()> leader);

}  // namespace gradmill::coordinator
