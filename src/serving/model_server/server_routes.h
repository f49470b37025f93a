// The operations of `gradmill serve`.
#pragma once

#include <atomic>
#include <vector>

#include "serving/model_server/local_host.h"
#include "serving/rest/route.h"

namespace gradmill::model_server {

/// The state that all handlers share.
struct ServerState {
  const ServerOptions options;
  LocalHost host;
  std::atomic<std::uint64_t> failed_reloads = 0;
};

/// The context of one request.
struct ServerCall : rest::Call {
  ServerState& state;
  const rest::Operations& operations;
  bool is_authorised = false;  ///< Whether the request has the token, or none is required.
};

using ServerRoute = rest::BasicRoute<ServerCall>;

/// Returns all routes. Those that require the token have a role.
[[nodiscard]] std::vector<ServerRoute> server_routes(const ServerOptions& options);

}  // namespace gradmill::model_server
