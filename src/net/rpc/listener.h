// A listening TCP socket that recovers from accept() failures.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "base/address.h"
#include "base/descriptor.h"
#include "net/rpc/interrupt.h"

namespace gradmill::rpc {

/// A newly accepted TCP connection.
struct Accepted {
  Descriptor fd;       ///< The connected socket, in non-blocking mode.
  std::string origin;  ///< The peer's address as "IP:port".
};

/// Accepts TCP connections. Replaces Thrift's TServerSocket, which stops accepting after its first
/// EMFILE error and prefers a host's IPv6 address to its IPv4 address. Not thread-safe.
class Listener {
 public:
  /// Listens on `address`; port 0 selects any free port. Throws Error(kInvalidInput) on failure.
  explicit Listener(const Address& address);

  [[nodiscard]] std::uint16_t port() const noexcept { return port_; }

  /// Waits for the next connection, or returns nullopt once `stop` is triggered. After a failure
  /// such as EMFILE, it logs a warning, calls `evict_connection` to free resources, and retries.
  [[nodiscard]] std::optional<Accepted> accept(const Interrupt& stop,
                                               const std::function<void()>& evict_connection);

  void close() noexcept { fd_.close(); }

 private:
  Descriptor fd_;
  std::uint16_t port_ = 0;
};

/// Returns how many file descriptors connections may use: RLIMIT_NOFILE minus a reserve for the
/// rest of the process.
[[nodiscard]] std::uint64_t descriptors_for_connections() noexcept;
/// Returns whether the number of `fd` is so close to the process's open-file limit that file
/// descriptors are nearly exhausted.
[[nodiscard]] bool is_reserved_descriptor(const Descriptor& fd) noexcept;

}  // namespace gradmill::rpc
