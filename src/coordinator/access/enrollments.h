// Join tokens, and the certificates that the cluster's own CA issues for them.
#pragma once

#include <chrono>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include <wire/coordinator_types.h>

#include "base/address.h"
#include "coordinator/access/access_list.h"
#include "coordinator/access/accounts.h"
#include "coordinator/ports/credential_store.h"
#include "net/pki/certificates.h"
#include "net/pki/join_token.h"

namespace gradmill::coordinator {

/// A token from the coordinator's configuration. It is stored only if it is revoked.
struct StaticToken {
  pki::JoinToken token;
  wire::CredentialRole::type role = wire::CredentialRole::NODE;
  std::string option;  ///< The option that set it.
};

struct EnrollmentOptions {
  Address coordinator;  ///< The address in join and login commands.
  std::chrono::seconds certificate_lifetime{};
  std::vector<StaticToken> tokens;
};

/// Issues, renews and revokes credentials. A certificate grants access only while it has a valid
/// record here, so a revocation takes effect at once and needs no revocation list. A token's name
/// is a hash of its secret, and a certificate's name is a hash of its key.
///
/// Every check looks up a login's user, and a token's creator, in the accounts. So the one commit
/// that deletes or demotes a user also applies to all of that user's credentials.
///
/// Thread-safe; readers never wait for the store. Changes are durable on return. Methods throw
/// Error(kNotAllowed) for an unusable credential, Error(kInvalidInput) and the store's errors.
class Enrollments final : public Authorizer {
 public:
  /// Logs the stored logins that have no owner. `store` and `accounts` must outlive this object.
  Enrollments(CredentialStore& store,
              const Accounts& accounts,
              pki::Authority authority,
              EnrollmentOptions options);

  /// An empty `name` is a peer without a certificate, which may only connect and enroll.
  void check(const std::string& name, Right right) const override;
  [[nodiscard]] bool is_operator(const std::string& name) const override;

  /// Returns the user of a login, even if it is no longer valid.
  [[nodiscard]] UserRef owner_of(const std::string& name) const;
  [[nodiscard]] const std::string& ca_certificate() const { return authority_.certificate(); }
  [[nodiscard]] wire::CredentialList list() const;
  /// Throws Error(kNotFound) for an unknown user.
  [[nodiscard]] wire::NewJoinToken create_token(const wire::CreateJoinTokenRequest& request,
                                                const UserRef& creator = {});
  /// Repeating a request yields another certificate with the same name.
  [[nodiscard]] wire::IssuedCertificate enroll(const wire::EnrollRequest& request);
  /// `name` must be the authenticated caller.
  [[nodiscard]] wire::IssuedCertificate renew(const std::string& name,
                                              const std::string& signing_request);
  /// Idempotent. Throws Error(kNotFound) for an unknown name.
  wire::Credential revoke(const std::string& name);

  /// Makes it permanent that the tokens of a former admin are invalid. Call it before changing the
  /// role of `user`, because a promotion would otherwise revive them.
  void revoke_lapsed_tokens(const std::string& user);

  /// Records the address at which the holder of a node certificate has joined.
  void bind_node(const std::string& name, const Address& address);
  /// Revokes the certificates that are bound to `address`.
  void revoke_node(const Address& address);

 private:
  [[nodiscard]] std::optional<wire::Credential> find(const std::string& name) const;
  /// Returns why a credential cannot be used, such as "was revoked", or an empty string.
  [[nodiscard]] std::string why_invalid(const wire::Credential& credential) const;
  /// Returns the credential with its user's current role.
  [[nodiscard]] wire::Credential with_current_role(wire::Credential credential) const;
  /// Like with_current_role(), but throws if the credential cannot be used.
  [[nodiscard]] wire::Credential validated(const wire::Credential& credential) const;
  [[nodiscard]] wire::Credential valid_token(const wire::EnrollRequest& request) const;
  [[nodiscard]] wire::Credential valid_certificate(const std::string& name) const;
  // These require commit_mutex_.
  [[nodiscard]] wire::IssuedCertificate issue(const wire::Credential& credential,
                                              const std::string& signing_request);
  void commit(const wire::Credential& credential);

  CredentialStore& store_;
  const Accounts& accounts_;
  const pki::Authority authority_;
  const EnrollmentOptions options_;
  std::mutex commit_mutex_;   // Serialises changes.
  mutable std::mutex mutex_;  // A leaf lock.
  // By name. Reading requires either mutex, and writing requires both.
  std::map<std::string, wire::Credential> credentials_;
};

/// Returns `*enrollments`, or throws Error(kInvalidInput), naming --auto-tls, if it is null.
[[nodiscard]] Enrollments& require_enrollments(Enrollments* enrollments);

}  // namespace gradmill::coordinator
