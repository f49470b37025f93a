// A server that hostile bytes, failing handlers and missing resources do not end.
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
#include "rpc/call_faults.h"
#include "rpc/limits.h"
#include "rpc/peer_identity.h"
#include "rpc/tls.h"

namespace gradmill::rpc {

class Socket;
struct FrameBounds;

/// What is spoken on the connections of a server. Called by any thread.
struct Conversation {
  /// Serves a connection after its handshake, to its end. It keeps `bounds`, tells them when it is
  /// idle, and takes room for large messages from `budget`. May throw what sockets do.
  std::function<void(const std::shared_ptr<Socket>& socket,
                     const FrameBounds& bounds,
                     const std::shared_ptr<ByteBudget>& budget)>
      serve;
  /// Tells a peer without TLS, in a few bytes, that it is one too many.
  std::function<void(const std::shared_ptr<Socket>& socket)> refuse;
};

/// What a server listens on and what it allows.
struct ServerOptions {
  std::string name;  ///< For the log.
  Address address;   ///< Bound exactly; port 0 is any free one.
  /// Null: no TLS. Else a peer meets no handler before it has proved who it is.
  std::shared_ptr<const TlsContext> tls = nullptr;
  /// Connections served at a time, at least 1. One more takes the place of the one whose peer has
  /// let it wait for longest; if none waits, it is closed at once. The same when file descriptors
  /// run short.
  int clients_max = kClientsMax;
  /// For messages beyond kKeptBufferBytesMax, of all connections together.
  std::uint64_t message_bytes_max = kMessageBytesMax;
  std::chrono::milliseconds idle_timeout = kIdleTimeout;
  /// From a frame's first byte to its last, of the TLS handshake, and from there to the first
  /// frame's first byte.
  std::chrono::milliseconds frame_deadline = kFrameDeadline;
  std::chrono::milliseconds drain_timeout = kDrainTimeout;  ///< See Server::stop.
  CallFaults faults{};                                      ///< Calls to fail on purpose.
};

/// How many a server has at a time, as far as its file descriptors go.
[[nodiscard]] std::ptrdiff_t connections_max(int clients_max);

/// How many of a server's connections may have calls that only wait for news, so that those who
/// watch keep nobody from acting: others take the place of a connection that is idle.
[[nodiscard]] std::ptrdiff_t waiting_calls_max(int clients_max);

/// Who is at the other end of the connection that a handler is made for; nothing without TLS.
[[nodiscard]] std::optional<PeerIdentity> peer_of(
    const apache::thrift::TConnectionInfo& connection);

/// Tells whether the peer of that connection has ended its side. For any thread, while one of its
/// calls is being served.
[[nodiscard]] std::function<bool()> hang_up_probe(
    const apache::thrift::TConnectionInfo& connection);

/// Serves one service on one port, with a thread for each connection. Owns its threads and
/// sockets. Public functions are thread-safe, except that start() and destruction are the owner's.
class Server {
 public:
  /// Listens: port() is known and connections queue up until start(). Throws Error(kInvalidInput,
  /// "cannot listen on HOST:PORT: ..."). `handlers` makes a processor for each connection, so a
  /// handler may keep what it learned from hello; it is called by any thread, its processors by
  /// one thread each.
  Server(const ServerOptions& options, std::shared_ptr<apache::thrift::TProcessorFactory> handlers);
  /// A server of another protocol than Thrift.
  Server(const ServerOptions& options, Conversation conversation);
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;
  /// Stops.
  ~Server();

  [[nodiscard]] std::uint16_t port() const noexcept;
  /// Connections being served.
  [[nodiscard]] std::int64_t clients() const;

  /// Serves in a thread of its own until stop(); once only. After stop() it does nothing.
  void start();

  /// Ends the server: no new connections, idle ones are closed at once, calls in progress may
  /// finish within the drain timeout, then their sockets fail. Returns within that time and a
  /// second: true if all threads have ended. False if a handler is still busy: its thread goes on,
  /// keeps `handlers` alive and may use whatever they refer to, so end the process then.
  /// Not for handlers to call.
  bool stop();

 private:
  struct State;
  std::shared_ptr<State> state_;
};

}  // namespace gradmill::rpc
