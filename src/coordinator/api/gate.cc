#include "coordinator/api/gate.h"

#include <sodium.h>

#include <algorithm>

#include "base/error.h"

namespace gradmill::coordinator::web {

Gate::Gate(const SiteOptions& options,
           std::shared_ptr<const rpc::TlsContext> tls,
           Accounts& accounts)
    : source_{options.address.host, options.hosts, std::move(tls)},
      accounts_(accounts),
      cookie_("gradmill_" + std::to_string(options.address.port)) {
  std::generate(attempts_.begin(), attempts_.end(), [] { return std::make_shared<ByteBudget>(2); });
  std::generate(names_.begin(), names_.end(), [] { return std::make_shared<ByteBudget>(1); });
}

void Gate::check_source(const http::Request& request) const {
  source_.check(request);
  if (request.is_from_other_account && !accounts_.requires_authentication()) {
    throw http::HttpError(403,
                          "this cluster serves only the local account that started it; to share "
                          "it, that account can create a user with gradmill user add NAME");
  }
}

Principal Gate::identify(const http::Request& request) const {
  if (!accounts_.requires_authentication() && !request.is_from_other_account) {
    return {.role = Role::ADMIN};
  }
  return accounts_.by_token(rest::bearer_token(request).value_or(request.cookie(cookie_)))
      .value_or(Principal());
}

void Gate::check_right(const Principal& principal, Right right) const {
  if (principal.role == Role::UNKNOWN && right != Right::kNone) {
    throw http::HttpError(
        401,
        accounts_.has_users()
            ? "authentication required: sign in or send a valid token (Authorization: Bearer TOKEN)"
            : "no users exist yet; create one with gradmill user add NAME");
  }
  check_role(principal.user, principal.role, right);
}

Principal Gate::sign_in(const http::Request& request,
                        const std::string& name,
                        const std::string& password) {
  ByteShare permit(names_[std::hash<std::string>()(request.peer + ' ' + name) % names_.size()]);
  ByteShare reservation(attempts_[std::hash<std::string>()(request.peer) % attempts_.size()]);
  const auto deadline = ByteBudget::Clock::now() + std::chrono::seconds(30);
  if (!permit.take(1, deadline) || !reservation.take(1, deadline)) {
    throw http::HttpError(503, "too many concurrent sign-in attempts; try again");
  }
  std::unique_lock lock(mutex_);
  if (const auto wait = limit_.attempt(name, request.peer, LoginLimit::Clock::now());
      wait.count() > 0) {
    const std::string seconds = std::to_string(wait.count());
    throw http::HttpError(429,
                          "too many failed sign-in attempts; try again in " + seconds + " s",
                          {{"Retry-After", seconds}});
  }
  lock.unlock();
  const auto forgive = [&] {
    lock.lock();
    limit_.forgive(name, request.peer);
  };
  std::optional<Principal> principal;
  try {
    principal = accounts_.by_password(name, password);
  } catch (const Error&) {
    forgive();  // The password was not checked.
    throw;
  }
  if (!principal) {
    throw http::HttpError(401, std::string(kWrongPassword));
  }
  forgive();
  return *principal;
}

wire::LoginRequest basic_credentials(const http::Request& request) {
  std::string_view coded = request.header("authorization");
  coded.remove_prefix(coded.find(' ') + 1);
  std::string both(coded.size(), '\0');
  std::size_t size = 0;
  const bool is_read = sodium_base642bin(reinterpret_cast<unsigned char*>(both.data()),
                                         both.size(),
                                         coded.data(),
                                         coded.size(),
                                         nullptr,
                                         &size,
                                         nullptr,
                                         sodium_base64_VARIANT_ORIGINAL) == 0;
  both.resize(size);
  const std::size_t colon = both.find(':');
  if (!is_read || colon == std::string::npos) {
    throw http::HttpError(
        400, "invalid Authorization header: expected Basic with base64-encoded NAME:PASSWORD");
  }
  wire::LoginRequest given;
  given.name = both.substr(0, colon);
  given.password = both.substr(colon + 1);
  return given;
}

http::Fields::value_type Gate::cookie_of(const wire::NewToken& session) const {
  const std::int64_t seconds = (session.token.expires - session.token.created) / 1000;
  return {"Set-Cookie",
          cookie_ + '=' + session.secret + "; Path=/; HttpOnly; SameSite=Strict; Max-Age=" +
              std::to_string(seconds) + (source_.tls == nullptr ? "" : "; Secure")};
}

}  // namespace gradmill::coordinator::web
