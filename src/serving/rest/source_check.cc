#include "serving/rest/source_check.h"

#include <unistd.h>

#include <algorithm>
#include <array>

#include "base/address.h"
#include "base/plain_text.h"

namespace gradmill::rest {

bool SourceCheck::is_own_name(const std::string& host) const {
  const auto is_it = [&](std::string_view name) {
    return !name.empty() && http::lower_case(name) == host;
  };
  if (is_loopback(host) || is_it(bound_host) || std::any_of(hosts.begin(), hosts.end(), is_it)) {
    return true;
  }
  std::array<char, 256> machine{};
  ::gethostname(machine.data(), machine.size() - 1);
  return !is_loopback(bound_host) && (is_ip_address(host) || is_it(machine.data()) ||
                                      (tls != nullptr && tls->matches_host(host)));
}

void SourceCheck::check(const http::Request& request) const {
  const std::string authority = http::lower_case(request.header("host"));
  if (authority.empty()) {
    throw http::HttpError(400, "the Host header is missing");
  }
  const std::optional<Address> address = parse_address(authority);
  const std::string host = address ? address->host : std::string(without_brackets(authority));
  if (!is_own_name(host)) {
    throw http::HttpError(403,
                          "unrecognised host name " + quoted_value(host, 100) +
                              "; add it to the server's --http-hosts");
  }
  if (allows_origin(request)) {
    return;
  }
  const std::string_view origin = request.header("origin");
  const std::string_view site = request.header("sec-fetch-site");
  const bool is_link_to_page =
      request.method == "GET" && request.header("sec-fetch-dest") == "document";
  if ((!origin.empty() && origin != "https://" + authority &&
       (tls != nullptr || origin != "http://" + authority)) ||
      (site.ends_with("-site") && !is_link_to_page)) {
    throw http::HttpError(403, "cross-site requests are not allowed");
  }
}

bool SourceCheck::allows_origin(const http::Request& request) const {
  const std::string_view origin = request.header("origin");
  return !origin.empty() && std::ranges::any_of(origins, [&](const std::string& allowed) {
    return allowed == "*" || allowed == origin;
  });
}

std::optional<std::string_view> bearer_token(const http::Request& request) {
  constexpr std::string_view kBearer = "bearer ";
  const std::string_view proof = request.header("authorization");
  if (http::lower_case(proof.substr(0, kBearer.size())) != kBearer) {
    return std::nullopt;
  }
  return proof.substr(kBearer.size());
}

}  // namespace gradmill::rest
