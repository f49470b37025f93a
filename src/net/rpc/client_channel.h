// The service-independent part of a client connection.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>

#include <thrift/protocol/TProtocol.h>

#include "base/address.h"
#include "base/byte_budget.h"
#include "base/error.h"
#include "net/rpc/framed_transport.h"
#include "net/rpc/interrupt.h"
#include "net/rpc/limits.h"
#include "net/rpc/resolver.h"
#include "net/rpc/socket.h"
#include "net/rpc/spin_wait.h"
#include "net/rpc/tls.h"
#include "net/rpc/traffic.h"

namespace gradmill::rpc {

/// Options for a client Connection.
struct ConnectionOptions {
  /// The total time allowed for trying the host's addresses and for the TLS handshake. DNS
  /// resolution counts against neither this timeout nor the call's deadline.
  std::chrono::milliseconds connect_timeout = kConnectTimeout;
  /// A cancellation signal that aborts the RPCs of every connection that shares the signal. If
  /// null, the connection creates its own signal, which costs a file descriptor.
  std::shared_ptr<Interrupt> interrupt = nullptr;
  ClientTls tls{};
  /// A memory budget for large messages, shared between connections. Null means unlimited.
  std::shared_ptr<ByteBudget> budget = nullptr;
  /// If set, calls busy-wait briefly for the response before blocking. This lowers the latency to
  /// servers that respond within microseconds.
  std::shared_ptr<SpinWait> spin = nullptr;
  /// The DNS resolver with which the connection looks up the server's host name. Must not be null.
  std::shared_ptr<Resolver> resolver = Resolver::system_resolver();
};

/// Thrown when an address belongs to the wrong kind of server. The code is kUnreachable if the
/// server uses another protocol, or kNotAllowed if it presents this process's own certificate and
/// that certificate's name is not on the allowlist.
class UnexpectedServer final : public Error {
 public:
  explicit UnexpectedServer(const std::string& message, ErrorCode code = ErrorCode::kUnreachable)
      : Error(code, message) {}
};

namespace internal {

/// Manages the socket and deadlines of a Connection and translates Thrift exceptions to Error.
/// Not thread-safe, except for interrupt() and traffic().
class ClientChannel {
 public:
  ClientChannel(Address address, ConnectionOptions options);

  /// Starts the deadline of a new call. Throws Error(kUnavailable) if interrupt() has been called.
  void begin_call(std::chrono::milliseconds deadline);
  /// Prepares the existing connection for the current call. Returns false, after closing the
  /// connection, if it is missing or no longer usable.
  [[nodiscard]] bool reuse();
  /// Opens a new connection within the current call's deadline.
  [[nodiscard]] std::shared_ptr<apache::thrift::protocol::TProtocol> connect();
  /// Records that the initial handshake (the `hello` RPC) with the server has succeeded.
  void mark_established() noexcept { peer_is_known_ = true; }
  /// Handles a failed RPC from within a catch block. Returns if the call should be retried, and
  /// otherwise throws the error for the caller. `established` is true if the connection's handshake
  /// had completed.
  void handle_exception(bool established);
  void drop() noexcept;
  void interrupt() noexcept { interrupt_->trigger(); }

  [[nodiscard]] const Address& address() const noexcept { return address_; }
  [[nodiscard]] bool is_open() const noexcept { return socket_ != nullptr; }
  /// See Connection::is_same_account().
  [[nodiscard]] bool is_same_account() const {
    return is_open() && socket_->peer_uid() == ::geteuid();
  }
  /// Returns the counts of bytes sent and received, accumulated across reconnections. Thread-safe.
  [[nodiscard]] const Traffic& traffic() const noexcept { return *traffic_; }

 private:
  // Performs the TLS handshake, if any, and checks the server's name against the allowlist.
  void handshake(Socket::Clock::time_point deadline);
  [[noreturn]] void fail(const std::string& why) const;
  [[noreturn]] void fail_interrupted() const;
  // Rethrows the current exception as a user-facing Error. Call it before closing the socket.
  [[noreturn]] void translate() const;
  [[nodiscard]] std::chrono::milliseconds time_left() const;

  const Address address_;
  const std::chrono::milliseconds connect_timeout_;
  const ClientTls tls_;
  const std::shared_ptr<Interrupt> interrupt_;
  const std::shared_ptr<ByteBudget> budget_;
  const std::shared_ptr<SpinWait> spin_;
  const std::shared_ptr<Resolver> resolver_;
  const std::shared_ptr<Traffic> traffic_ = std::make_shared<Traffic>();
  std::shared_ptr<Socket> socket_;
  std::string peer_name_;                    // From the server's certificate.
  std::chrono::milliseconds deadline_{};     // The time allowed for the current call.
  Socket::Clock::time_point deadline_time_;  // When the current call times out.
  bool peer_is_known_ = false;               // Whether a hello exchange has ever succeeded.
  bool reused_ = false;                      // Whether the current call reuses a connection.
  std::uint64_t bytes_read_before_ = 0;      // The socket's read counter when the call began.
};

}  // namespace internal

}  // namespace gradmill::rpc
