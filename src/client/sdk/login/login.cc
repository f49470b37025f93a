#include "client/sdk/login/login.h"

#include <algorithm>
#include <filesystem>
#include <sstream>

#include "base/durable_file.h"
#include "base/environment.h"
#include "base/error.h"
#include "base/utc_time.h"
#include "net/pki/certificates.h"
#include "net/pki/enrollment.h"
#include "net/pki/saved_credentials.h"

namespace gradmill::client {
namespace {

std::optional<std::string> config_home() { return xdg_directory("XDG_CONFIG_HOME", ".config"); }

std::string login_directory() {
  const std::optional<std::string> home = config_home();
  if (!home) {
    throw invalid_input("set HOME or XDG_CONFIG_HOME to a directory that can hold the login");
  }
  return *home + "/gradmill/login";
}

std::string saved_by_up_marker() { return login_directory() + "/saved-by-up"; }

void remove_saved_by_up_marker() {
  std::error_code ignored;
  std::filesystem::remove(saved_by_up_marker(), ignored);
}

std::optional<pki::SavedCredentials> load_login() {
  return config_home() ? pki::load_credentials(login_directory()) : std::nullopt;
}

}  // namespace

std::string login_address() {
  const auto login = load_login();
  return login ? login->origin : "";
}

std::string chosen_login_address() {
  std::error_code ignored;
  return config_home() && !std::filesystem::exists(saved_by_up_marker(), ignored) ? login_address()
                                                                                  : "";
}

bool is_logged_in_to(const std::vector<Address>& coordinators) {
  return std::any_of(coordinators.begin(), coordinators.end(), [](const Address& address) {
    return (',' + login_address() + ',').find(',' + address.text() + ',') != std::string::npos;
  });
}

std::optional<TlsCredentials> login_issued_by(const std::string& ca) {
  const auto login = load_login();
  return login && pki::inspect(login->credentials.ca).key_fingerprint ==
                      pki::inspect(ca).key_fingerprint
             ? std::optional(login->credentials)
             : std::nullopt;
}

std::optional<TlsFiles> login_tls(const std::vector<Address>& coordinators) {
  const auto login = is_logged_in_to(coordinators) ? load_login() : std::nullopt;
  if (!login) {
    return std::nullopt;
  }
  if (wall_now_ms() >= pki::inspect(login->credentials.cert).expires_ms) {
    throw Error(ErrorCode::kNotAllowed,
                "the login to " + login->origin +
                    " has expired; run gradmill login with a new token, or gradmill logout");
  }
  return pki::credential_files(login_directory());
}

void renew_login_if_due(const Address& coordinator) try {
  const auto login = load_login();
  if (login && wall_now_ms() >= pki::inspect(login->credentials.cert).renews_ms) {
    pki::save_certificate(login_directory(),
                          pki::renew(coordinator, login->credentials).credentials.cert);
  }
} catch (const Error&) {
  return;
}

std::string login_description() {
  const std::string user = environment_variable("USER").value_or("");
  return user.empty() ? machine_name() : user + '@' + machine_name();
}

void save_login(const std::string& address, const TlsCredentials& credentials, SavedBy command) {
  pki::save_credentials(login_directory(), {credentials, address});
  if (command == SavedBy::kUp) {
    write_file_durably(saved_by_up_marker(), {});
  } else {
    remove_saved_by_up_marker();
  }
}

void revoke_login() {
  const auto login = load_login();
  if (!login || wall_now_ms() >= pki::inspect(login->credentials.cert).expires_ms) {
    return;
  }
  std::string failures;
  std::istringstream addresses(login->origin);
  for (std::string address; std::getline(addresses, address, ',');) {
    try {
      return pki::log_out(parse_address(address).value_or(Address()), login->credentials);
    } catch (const Error& error) {
      failures += (failures.empty() ? "" : "; ") + std::string(error.what());
    }
  }
  throw Error(ErrorCode::kUnreachable, failures);
}

bool remove_login() {
  remove_saved_by_up_marker();
  return pki::remove_credentials(login_directory());
}

}  // namespace gradmill::client
