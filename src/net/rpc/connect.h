// Address resolution and formatting, and TCP connection with a timeout.
#pragma once

#include <netdb.h>

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include <sys/socket.h>

#include "base/address.h"
#include "base/descriptor.h"
#include "net/rpc/interrupt.h"

namespace gradmill::rpc {

/// An owning pointer to the result of getaddrinfo().
using AddressList = std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)>;

/// Resolves `address` to one or more TCP socket addresses, or throws Error(kUnreachable). A DNS
/// lookup blocks and cannot be interrupted, so clients should resolve host names with a Resolver.
[[nodiscard]] AddressList resolve(const Address& address);

/// Returns the description of an errno value, starting with a lower-case letter.
[[nodiscard]] std::string error_text(int error);

/// Returns the description of a getaddrinfo() error. Call it immediately, as it may read errno.
[[nodiscard]] std::string lookup_error_text(int error);

/// Returns whether an errno value indicates a local shortage of file descriptors or memory rather
/// than a problem with the peer.
[[nodiscard]] bool is_resource_shortage(int error);

/// Formats the IP address of a socket address, including the IPv6 zone if there is one.
[[nodiscard]] std::string ip_text(const sockaddr* address, socklen_t bytes);

/// Formats a socket address as "IP:port", or as "[IP]:port" for IPv6.
[[nodiscard]] std::string address_text(const sockaddr* address, socklen_t bytes);

/// Tries the host's resolved `ips` in order and returns a connected, non-blocking socket. `timeout`
/// covers all attempts, and `interrupt` may be null. Thread-safe.
///
/// Throws ConnectionRefused if every usable address refused, Error(kUnavailable) if interrupted,
/// OutOfResources if no socket can be created, and Error(kUnreachable) otherwise.
[[nodiscard]] Descriptor connect_to(const Address& address,
                                    const std::vector<std::string>& ips,
                                    std::chrono::milliseconds timeout,
                                    const Interrupt* interrupt);

/// Formats a duration for messages, for example "3 s" or "250 ms".
[[nodiscard]] std::string duration_text(std::chrono::milliseconds duration);

}  // namespace gradmill::rpc
