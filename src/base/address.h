// Host and port of a peer.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace gradmill {

/// A server's address. `host` is a name, an IPv4 address, or an IPv6 address without brackets.
struct Address {
  std::string host;
  std::uint16_t port = 0;

  friend auto operator<=>(const Address&, const Address&) = default;
  /// "host:port", with brackets around an IPv6 address.
  [[nodiscard]] std::string text() const;
};

/// Parses "host:port" or "[host]:port". Returns nullopt unless there is a host, and a port from 1
/// to 65535 after the last colon.
[[nodiscard]] std::optional<Address> parse_address(std::string_view text);

/// Removes the brackets around an IPv6 address, if there are any.
[[nodiscard]] std::string_view without_brackets(std::string_view host);

/// Returns whether a server on `host` is reachable only from this machine.
[[nodiscard]] bool is_loopback(const std::string& host);
/// Returns whether `host` is an IPv4 or IPv6 literal rather than a name.
[[nodiscard]] bool is_ip_address(const std::string& host);

}  // namespace gradmill
