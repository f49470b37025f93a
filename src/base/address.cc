#include "base/address.h"

#include <cstddef>

#include <arpa/inet.h>

#include "base/number.h"

namespace gradmill {

std::string Address::text() const {
  const bool is_v6 = host.contains(':');
  return (is_v6 ? "[" + host + "]:" : host + ":") + std::to_string(port);
}

std::optional<Address> parse_address(std::string_view text) {
  const std::size_t colon = text.rfind(':');
  if (colon == std::string_view::npos) {
    return std::nullopt;
  }
  const std::string_view host = without_brackets(text.substr(0, colon));
  const auto port = parse_integer<std::uint16_t>(text.substr(colon + 1));
  // A remaining bracket is unmatched, as in [::1.
  if (host.empty() || host.front() == '[' || !port || *port == 0) {
    return std::nullopt;
  }
  return Address{std::string(host), *port};
}

std::string_view without_brackets(std::string_view host) {
  const bool has_brackets = host.size() > 2 && host.front() == '[' && host.back() == ']';
  return has_brackets && host.contains(':') ? host.substr(1, host.size() - 2) : host;
}

bool is_loopback(const std::string& host) {
  in_addr v4{};
  if (::inet_pton(AF_INET, host.c_str(), &v4) == 1) {
    return ntohl(v4.s_addr) >> 24U == IN_LOOPBACKNET;
  }
  in6_addr v6{};
  if (::inet_pton(AF_INET6, host.c_str(), &v6) == 1) {
    return IN6_IS_ADDR_LOOPBACK(&v6);
  }
  return host == "localhost";
}

bool is_ip_address(const std::string& host) {
  in6_addr address{};
  return ::inet_pton(AF_INET, host.c_str(), &address) == 1 ||
         ::inet_pton(AF_INET6, host.c_str(), &address) == 1;
}

}  // namespace gradmill
