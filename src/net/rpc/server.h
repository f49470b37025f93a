// A TCP server that survives malformed input, handler failures and resource exhaustion.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include <thrift/TProcessor.h>

#include "base/address.h"
#include "base/byte_budget.h"
#include "net/rpc/call_faults.h"
#include "net/rpc/limits.h"
#include "net/rpc/peer_identity.h"
#include "net/rpc/tls.h"

namespace gradmill::rpc {

class Socket;
struct ConnectionLimits;

/// The callbacks that implement a server's protocol, such as Thrift or HTTP. Must be thread-safe.
struct ApplicationProtocol {
  /// Serves a connection from the end of the TLS handshake until it closes. It must honour the
  /// timeouts in `limits`, report idle periods there, and reserve memory for large messages from
  /// `budget`. Socket exceptions may propagate.
  std::function<void(const std::shared_ptr<Socket>& socket,
                     const ConnectionLimits& limits,
                     const std::shared_ptr<ByteBudget>& budget)>
      serve;
  /// Sends a short "too many clients" error on a plaintext connection that is being rejected.
  std::function<void(const std::shared_ptr<Socket>& socket)> refuse;
};

/// The listening address, TLS settings and resource limits of a Server.
struct ServerOptions {
  std::string name;  ///< Identifies the server in log messages.
  Address address;   ///< The address to bind. Port 0 selects any free port.
  /// Enables TLS if not null. Handlers are created only after a successful handshake.
  std::shared_ptr<const TlsContext> tls = nullptr;
  /// The maximum number of concurrent connections, at least 1. At this limit, or when file
  /// descriptors run low, a new connection evicts the longest-idle connection. If none is idle, the
  /// new connection is rejected.
  int clients_max = kClientsMax;
  /// The memory budget that all connections share for messages larger than kRetainedBufferBytesMax.
  std::uint64_t message_bytes_max = kMessageBytesMax;
  std::chrono::milliseconds idle_timeout = kIdleTimeout;
  /// The time allowed for transferring one frame. It also limits the TLS handshake and the wait for
  /// a connection's first request.
  std::chrono::milliseconds frame_deadline = kFrameDeadline;
  /// How long Server::stop() lets calls in progress finish.
  std::chrono::milliseconds drain_timeout = kDrainTimeout;
  CallFaults faults{};  ///< Hooks for fault injection.
};

/// Returns the effective connection limit: `clients_max`, capped by the file descriptor limit.
[[nodiscard]] std::ptrdiff_t connections_max(int clients_max);

/// Returns the limit on concurrent long-polling calls, three quarters of the connection limit. Such
/// calls cannot be evicted, so without this limit they could lock out all other clients.
[[nodiscard]] std::ptrdiff_t long_polls_max(int clients_max);

/// Returns the authenticated identity of a connection's client, or nullopt without a certificate.
[[nodiscard]] std::optional<PeerIdentity> peer_of(
    const apache::thrift::TConnectionInfo& connection);

/// Returns whether the client runs on this machine under the same user id as this process.
[[nodiscard]] bool is_same_account(const apache::thrift::TConnectionInfo& connection);

/// Returns a function that reports whether the client has disconnected. The function may be called
/// from any thread, but only while a call on that connection is being served.
[[nodiscard]] std::function<bool()> disconnect_probe(
    const apache::thrift::TConnectionInfo& connection);

/// Serves one service on one port, with a thread per connection. Methods are thread-safe, except
/// for start() and the destructor.
class Server {
 public:
  /// Creates a Thrift server and binds its port. Connections are queued until start() is called.
  ///
  /// `handlers` must be thread-safe. It creates one processor per connection, so a handler can keep
  /// per-connection state without locking. Throws Error(kInvalidInput) if binding fails.
  Server(const ServerOptions& options, std::shared_ptr<apache::thrift::TProcessorFactory> handlers);
  /// Creates a server for a custom protocol, such as HTTP.
  Server(const ServerOptions& options, ApplicationProtocol application);
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;
  /// Stops the server if it is still running.
  ~Server();

  [[nodiscard]] std::uint16_t port() const noexcept;
  /// Returns the number of open client connections.
  [[nodiscard]] std::int64_t clients() const;

  /// Starts accepting connections on a background thread. Call it at most once. It has no effect
  /// after stop().
  void start();

  /// Shuts down gracefully: stops accepting, closes idle connections, and gives calls in progress
  /// the drain timeout to finish before aborting their I/O. Must not be called from a handler.
  ///
  /// Returns within the drain timeout plus one second. Returns false if a handler is still running;
  /// its thread may keep using the objects that it refers to, so the process should then exit.
  bool stop();

 private:
  struct State;
  std::shared_ptr<State> state_;
};

}  // namespace gradmill::rpc
