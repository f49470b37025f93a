// A client's connection to one Thrift service.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <type_traits>
#include <utility>

#include "base/address.h"
#include "base/byte_budget.h"
#include "net/rpc/client_channel.h"
#include "net/rpc/interrupt.h"
#include "net/rpc/limits.h"
#include "net/rpc/traffic.h"

namespace gradmill::rpc {

/// Wraps a Thrift-generated client with deadlines and reconnection. It connects on the first call
/// and reuses the connection until an error occurs. Not thread-safe unless noted.
template <class Client>
class Connection {
 public:
  /// A callback that runs first on every new connection, typically to perform the `hello` handshake
  /// RPC. It may throw.
  using Hook = std::function<void(Client&)>;

  explicit Connection(Address address, ConnectionOptions options = {}, Hook on_connect = {})
      : channel_(std::move(address), std::move(options)), on_connect_(std::move(on_connect)) {}

  /// Invokes `f(client)` and returns its result. `deadline` is the total time allowed for
  /// connecting, the connect hook and all RPCs that `f` makes.
  ///
  /// `f` must be idempotent: if the server closes a reused connection without responding, `f` is
  /// retried once on a new connection.
  ///
  /// Exceptions declared in the IDL propagate and leave the connection open. Any other exception
  /// closes it, so that a late response cannot be mistaken for the next call's. Thrift's own
  /// exceptions are translated to the following errors, prefixed with "HOST:PORT: ":
  ///   - kUnreachable for network failures, including ConnectionRefused, DeadlineExceeded,
  ///     ClosedByServer and UnexpectedServer;
  ///   - kNotAllowed if either side rejects the other's certificate;
  ///   - kInvalidInput if the request is too large, or kFailed if the response is;
  ///   - kUnavailable if the call is interrupted or the server is at capacity;
  ///   - OutOfResources if this process has exhausted its message budget or file descriptors.
  template <class F>
  std::invoke_result_t<F&, Client&> call(std::chrono::milliseconds deadline, F&& f) {
    channel_.begin_call(deadline);
    for (;;) {
      bool established = false;
      try {
        if (!channel_.reuse()) {
          client_ = nullptr;
          client_ = std::make_unique<Client>(channel_.connect());
          if (on_connect_) {
            on_connect_(*client_);
          }
          channel_.mark_established();
        }
        established = true;
        return f(*client_);
      } catch (...) {
        channel_.handle_exception(established);
      }
    }
  }

  /// Closes the connection. The next call reconnects.
  void drop() noexcept { channel_.drop(); }
  /// Makes the current call and all later calls fail immediately with Error(kUnavailable). This
  /// affects every connection that shares the same Interrupt. Thread-safe.
  void interrupt() noexcept { channel_.interrupt(); }

  [[nodiscard]] const Address& address() const noexcept { return channel_.address(); }
  /// Returns whether the socket is open locally. The server may already have closed its end.
  [[nodiscard]] bool is_open() const noexcept { return channel_.is_open(); }
  /// Returns whether the server runs on this machine as this user. The kernel knows that only once
  /// the server has accepted the connection, so call it after a response.
  [[nodiscard]] bool is_same_account() const { return channel_.is_same_account(); }
  /// Returns the bytes sent and received, accumulated across reconnections. Thread-safe.
  [[nodiscard]] const Traffic& traffic() const noexcept { return channel_.traffic(); }

 private:
  internal::ClientChannel channel_;
  std::unique_ptr<Client> client_;
  Hook on_connect_;
};

}  // namespace gradmill::rpc
