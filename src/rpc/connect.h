// Names and addresses, and bounded connecting.
#pragma once

#include <netdb.h>

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include <sys/socket.h>

#include "base/address.h"
#include "base/descriptor.h"
#include "rpc/interrupt.h"

namespace gradmill::rpc {

/// A list of socket addresses as getaddrinfo() gives it.
using AddressList = std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)>;

/// The TCP addresses of `address`, at least one. Throws Error(kUnreachable) with a bare reason. A
/// name (not a number) is looked up for as long as the system likes, so calls ask a Resolver.
[[nodiscard]] AddressList resolve(const Address& address);

/// The text of an errno in the middle of a sentence.
[[nodiscard]] std::string error_text(int error);

/// The same of what getaddrinfo() has just returned.
[[nodiscard]] std::string lookup_error_text(int error);

/// Whether an errno tells that this machine or process has no more sockets, which says nothing of
/// the peer.
[[nodiscard]] bool is_want_of_sockets(int error);

/// The IP address of a socket address, with its zone if it has one.
[[nodiscard]] std::string ip_text(const sockaddr* address, socklen_t bytes);

/// "IP:port" of a socket address, "[IP]:port" of IPv6.
[[nodiscard]] std::string address_text(const sockaddr* address, socklen_t bytes);

/// A non-blocking socket, connected to `address`. Tries each of `ips`, which are its host's, until
/// one accepts or `timeout` is over. Throws Error naming `address`: kUnavailable if `interrupt`
/// (may be null) was triggered, else kUnreachable, as ConnectionRefused if all of the addresses
/// that this machine can call refused. Thread-safe.
[[nodiscard]] Descriptor connect_to(const Address& address,
                                    const std::vector<std::string>& ips,
                                    std::chrono::milliseconds timeout,
                                    const Interrupt* interrupt);

/// "3 s" or "250 ms".
[[nodiscard]] std::string duration_text(std::chrono::milliseconds duration);

}  // namespace gradmill::rpc
