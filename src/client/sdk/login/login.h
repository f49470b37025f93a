// The cluster that `gradmill login` remembers for the command line and the C++ and Python APIs.
// Each account has one login, in $XDG_CONFIG_HOME/gradmill/login. All functions are thread-safe,
// and throw Error(kInvalidInput) if its files cannot be read or written.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/address.h"
#include "base/tls_files.h"

namespace gradmill::client {

/// Returns the comma-separated coordinators of the login, or "" if there is no login.
[[nodiscard]] std::string login_address();

/// Like login_address(), but ignores a login that `gradmill up --host` saved. Such a login provides
/// credentials, but selects no cluster, so that commands run locally once that cluster has stopped.
[[nodiscard]] std::string chosen_login_address();

/// Returns whether the login is for one of `coordinators`.
[[nodiscard]] bool is_logged_in_to(const std::vector<Address>& coordinators);

/// Returns the login's credentials if they were issued with the key of the certificate `ca`.
[[nodiscard]] std::optional<TlsCredentials> login_issued_by(const std::string& ca);

/// Returns the login's credentials if it is for one of `coordinators`. Throws Error(kNotAllowed) if
/// they have expired.
[[nodiscard]] std::optional<TlsFiles> login_tls(const std::vector<Address>& coordinators);

/// Renews the login's certificate if that is due. Ignores failures, because the next connection
/// tries again.
void renew_login_if_due(const Address& coordinator);

/// Returns USER@HOST, which identifies a login to the cluster's admins.
[[nodiscard]] std::string login_description();

/// The command that saves a login.
enum class SavedBy { kLogin, kUp };

/// Replaces the login. `address` is a comma-separated list of HOST:PORT.
void save_login(const std::string& address, const TlsCredentials& credentials, SavedBy command);

/// Revokes the login, if any, at its cluster. Throws Error if no coordinator confirms that.
void revoke_login();

/// Deletes the login and returns whether there was one.
[[nodiscard]] bool remove_login();

}  // namespace gradmill::client
