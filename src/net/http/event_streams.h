// Event streams over WebSocket and server-sent events.
#pragma once

#include <functional>

#include "net/http/message.h"
#include "net/rpc/framed_transport.h"
#include "net/rpc/socket.h"

namespace gradmill::http {

/// Upgrades the connection and calls `run` to send events, or rejects an invalid handshake. Throws
/// TTransportException if the connection fails.
void serve_websocket(rpc::Socket& socket,
                     const rpc::ConnectionLimits& limits,
                     const Request& request,
                     const std::function<void(EventStream&)>& run);

/// Calls `run` to send events as the body of a response whose headers have been sent. Throws
/// TTransportException if the connection fails.
void serve_server_sent_events(rpc::Socket& socket,
                              const rpc::ConnectionLimits& limits,
                              const std::function<void(EventStream&)>& run);

}  // namespace gradmill::http
