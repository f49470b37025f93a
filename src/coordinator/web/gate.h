// Where a request comes from, and who makes it.
#pragma once

#include <array>
#include <memory>
#include <mutex>

#include "base/byte_budget.h"
#include "coordinator/access/accounts.h"
#include "coordinator/access/login_limit.h"
#include "coordinator/web/site_options.h"
#include "http/message.h"
#include "rpc/tls.h"

namespace gradmill::coordinator::web {

inline constexpr std::string_view kWrongPassword = "incorrect user name or password";

/// Thread-safe. Throws http::HttpError.
class Gate {
 public:
  /// `accounts` must outlive it; `tls` may be null.
  Gate(SiteOptions options, std::shared_ptr<const rpc::TlsContext> tls, Accounts& accounts);

  /// Refuses what a page of somebody else has made a browser ask: by a name of his that points here
  /// (DNS rebinding), or from his own origin (cross-site request forgery).
  void check_source(const http::Request& request) const;
  /// By its bearer token or its cookie. Where there are no users and none are needed, an admin
  /// without a name; else, without proof, somebody without a role.
  [[nodiscard]] Principal identify(const http::Request& request) const;
  /// 401 for somebody without a role; Error(kNotAllowed) for too low a role.
  void check_right(const Principal& principal, Right right) const;

  /// 401 with kWrongPassword, and 429 after too many of these.
  [[nodiscard]] Principal sign_in(const http::Request& request,
                                  const std::string& name,
                                  const std::string& password);
  /// The header that gives a browser its session; an empty session takes it away.
  [[nodiscard]] http::Fields::value_type cookie_of(const wire::NewToken& session) const;

 private:
  [[nodiscard]] bool is_own_name(const std::string& host) const;

  const SiteOptions options_;
  const std::shared_ptr<const rpc::TlsContext> tls_;
  Accounts& accounts_;
  // Browsers send a cookie to all ports of a host, and so to its other coordinators.
  const std::string cookie_ = "gradmill_" + std::to_string(options_.address.port);
  // An attempt counts as wrong until it has proved right, so that fewer may be under way than the
  // limits allow.
  // Addresses have lines of their own, by their hash, so that a flood holds up hardly anybody else.
  std::array<std::shared_ptr<ByteBudget>, 256> attempts_;
  // Behind a proxy all have one address. So only one attempt of each name stands in its line.
  std::array<std::shared_ptr<ByteBudget>, 1024> names_;
  std::mutex mutex_;
  LoginLimit limit_;  // guarded by mutex_
};

/// Of the header Authorization of RFC 7617. Throws http::HttpError if it is no such.
[[nodiscard]] wire::LoginRequest basic_credentials(const http::Request& request);

}  // namespace gradmill::coordinator::web
