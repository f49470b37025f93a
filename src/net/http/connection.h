// HTTP/1.1 and WebSocket on top of rpc::Server, which supplies deadlines and memory budgets.
#pragma once

#include <cstdint>
#include <functional>

#include "net/http/exchange.h"
#include "net/http/message.h"
#include "net/rpc/server.h"

namespace gradmill::http {

/// The maximum combined size of the request line and headers, in bytes.
inline constexpr std::size_t kRequestHeaderBytesMax = 16 << 10;
/// The memory budget for all requests of one HTTP server, in bytes. Half of it is enough for the
/// largest request plus two requests that are waiting for compute nodes.
inline constexpr std::uint64_t kRequestsBytesMax = std::uint64_t{384} << 20U;

/// The application's request handler. Must be thread-safe: each connection has its own thread.
class Handler {
 public:
  virtual ~Handler() = default;
  /// Handles one request. Throw HttpError to send an error response; any other exception closes
  /// the connection.
  [[nodiscard]] virtual Response handle(Exchange& exchange) = 0;
  /// Builds the response for an HttpError from the parser or handler. `request` may be incomplete.
  [[nodiscard]] virtual Response error_response(const Request& request,
                                                const HttpError& error) const = 0;
  /// Wakes the requests that are waiting for long work, so that the server can drain. Thread-safe.
  virtual void stop() {}
};

/// Returns the callbacks that make an rpc::Server serve HTTP. `handler` is called once for each
/// connection, and the Handler that it returns must outlive the server. `checks_accounts` enables
/// Request::is_from_other_account, which costs a query of the kernel for each connection.
[[nodiscard]] rpc::ApplicationProtocol make_protocol(const std::function<Handler&()>& handler,
                                                     bool checks_accounts = false);

}  // namespace gradmill::http
