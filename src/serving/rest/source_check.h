// Checks of where a request comes from.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "net/http/message.h"
#include "net/rpc/tls.h"

namespace gradmill::rest {

/// Rejects DNS rebinding and cross-site request forgery. Thread-safe.
struct SourceCheck {
  std::string bound_host;                      ///< The address that the server listens on.
  std::vector<std::string> hosts;              ///< Additional names to accept in the Host header.
  std::shared_ptr<const rpc::TlsContext> tls;  ///< May be null.
  std::vector<std::string> origins{};  ///< Other sites that may send requests; "*" is any site.

  /// Throws http::HttpError unless the request is for this server, and from an accepted site.
  void check(const http::Request& request) const;
  /// Returns whether the request comes from a page of one of `origins`.
  [[nodiscard]] bool allows_origin(const http::Request& request) const;

 private:
  [[nodiscard]] bool is_own_name(const std::string& host) const;
};

/// Returns the token of an `Authorization: Bearer` header, or nullopt if there is no such header.
[[nodiscard]] std::optional<std::string_view> bearer_token(const http::Request& request);

}  // namespace gradmill::rest
