// Authentication and origin checks for HTTP requests.
#pragma once

#include <array>
#include <memory>
#include <mutex>

#include "base/byte_budget.h"
#include "coordinator/access/accounts.h"
#include "coordinator/access/login_limit.h"
#include "coordinator/api/site_options.h"
#include "net/http/message.h"
#include "serving/rest/source_check.h"

namespace gradmill::coordinator::web {

inline constexpr std::string_view kWrongPassword = "incorrect user name or password";

/// Thread-safe. Throws http::HttpError.
class Gate {
 public:
  /// `accounts` must outlive the gate; `tls` may be null.
  Gate(const SiteOptions& options, std::shared_ptr<const rpc::TlsContext> tls, Accounts& accounts);

  /// Rejects DNS rebinding and cross-site request forgery, and other accounts while they cannot
  /// sign in.
  void check_source(const http::Request& request) const;
  /// Authenticates the request's bearer token or cookie. The principal has no role if that fails,
  /// and is an anonymous admin if it is the coordinator's account and authentication is not
  /// required.
  [[nodiscard]] Principal identify(const http::Request& request) const;
  /// Throws 401 if the principal has no role, and Error(kNotAllowed) if the role is too low.
  void check_right(const Principal& principal, Right right) const;

  /// Checks a password. Throws 401 with kWrongPassword, or 429 after too many failures.
  [[nodiscard]] Principal sign_in(const http::Request& request,
                                  const std::string& name,
                                  const std::string& password);
  /// Returns the Set-Cookie header for a session. An empty session clears the cookie.
  [[nodiscard]] http::Fields::value_type cookie_of(const wire::NewToken& session) const;

 private:
  const rest::SourceCheck source_;
  Accounts& accounts_;
  // Cookies are shared by all ports of a host, which may run several coordinators.
  const std::string cookie_;
  // An attempt counts as failed until it succeeds, so concurrency must stay below the rate limit.
  // The semaphores are indexed by a hash of the address, so that a flood delays few others.
  std::array<std::shared_ptr<ByteBudget>, 256> attempts_;
  // Clients behind a proxy share an address, so each name may queue only one attempt.
  std::array<std::shared_ptr<ByteBudget>, 1024> names_;
  std::mutex mutex_;
  LoginLimit limit_;  // guarded by mutex_
};

/// Parses a Basic Authorization header (RFC 7617). Throws http::HttpError if it is malformed.
[[nodiscard]] wire::LoginRequest basic_credentials(const http::Request& request);

}  // namespace gradmill::coordinator::web
