// User accounts, sessions and API tokens.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <unordered_map>

#include <wire/web_types.h>

#include "base/digest.h"
#include "coordinator/access/access_list.h"
#include "coordinator/access/signing_key.h"
#include "coordinator/ports/account_store.h"

namespace gradmill::coordinator {

/// Refers to one user, and never to a later user of the same name.
struct UserRef {
  std::string name{};  ///< Empty for no user.
  std::string id{};
};

/// An authenticated identity.
struct Principal {
  std::string user{};  ///< Empty if anonymous.
  Role role = Role::UNKNOWN;
  std::string token_id{};       ///< The session or token; empty for password authentication.
  bool by_api_token = false;    ///< API tokens cannot create tokens, which would evade revocation.
  std::string password_hash{};  ///< The matching hash, for password authentication.
  std::string user_id{};        ///< See UserRef.
  bool by_login = false;        ///< Authenticated by a certificate from `gradmill login`.
};

/// Manages users and authenticates them. Thread-safe; readers never wait for the store or for
/// password hashing. Changes are durable on return. Methods throw Error(kNotFound) for an unknown
/// user or token, Error(kInvalidInput) for invalid input, and the errors of the store and
/// password.h. The last admin cannot be removed while other users exist.
///
/// A change checks the principal's credentials and role again when it commits, and throws
/// Error(kNotAllowed) if they are stale. So a request in flight cannot undo a password or role
/// change, and two admins cannot delete each other. Requests with the same `call_id` and password
/// are idempotent for kCallsKept or 1,000 changes.
class Accounts {
 public:
  /// `store` must outlive it. Throws as AccountStore::load(). With `always_authenticate`,
  /// anonymous callers are rejected even before the first user exists.
  explicit Accounts(AccountStore& store, bool always_authenticate = false);

  /// Returns whether anonymous callers must be rejected. The HTTP and RPC ports both follow this.
  [[nodiscard]] bool requires_authentication() const { return always_authenticate_ || has_users(); }
  [[nodiscard]] bool has_users() const { return !state()->users.empty(); }
  [[nodiscard]] bool has_user(const std::string& name) const {
    return state()->users.contains(name);
  }
  /// Returns the user who has this name now.
  [[nodiscard]] UserRef resolve(const std::string& name) const;
  /// Returns the user's current role, or UNKNOWN if the user has been deleted.
  [[nodiscard]] Role role_of(const UserRef& user) const;
  /// Returns the users, sorted by name.
  [[nodiscard]] std::vector<wire::User> users() const;
  wire::User add(const wire::AddUserRequest& request, const Principal& by = {});
  wire::User change(const wire::ChangeUserRequest& request, const Principal& by = {});
  /// Ends the sessions of `owner`, and returns a principal authenticated by the new password.
  [[nodiscard]] Principal change_password(const Principal& owner, const std::string& password);
  wire::User remove(const wire::DeleteUserRequest& request, const Principal& by = {});

  /// Returns nullopt for both an unknown user and a wrong password.
  [[nodiscard]] std::optional<Principal> by_password(const std::string& name,
                                                     const std::string& password) const;
  /// Returns nullopt if the token is forged, expired, not yet valid or revoked.
  [[nodiscard]] std::optional<Principal> by_token(std::string_view secret);

  /// Opens a session for one week. At the per-user limit, it replaces the oldest session.
  [[nodiscard]] wire::NewToken open_session(const Principal& owner);
  /// Throws Error(kNotAllowed) if the role exceeds the owner's, or the owner used an API token.
  [[nodiscard]] wire::NewToken add_token(const Principal& owner,
                                         const wire::AddTokenRequest& request);
  /// Returns the caller's tokens, or all tokens for an admin.
  [[nodiscard]] std::vector<wire::Token> tokens(const Principal& caller) const;
  /// Revokes a session, or one of tokens() whose role does not exceed the caller's.
  void revoke(const Principal& caller, const std::string& token_id);
  /// Returns the key that signs tokens, or null before the first user exists.
  [[nodiscard]] std::shared_ptr<const SigningKey> key() const;

 private:
  [[nodiscard]] std::shared_ptr<const wire::StoredAccounts> state() const;
  /// Applies `edit` to a copy of the accounts, and publishes the copy once it is durable.
  void commit(const Principal& by, const std::function<void(wire::StoredAccounts&)>& edit);
  /// Identifies a request for deduplication. `password` and its `hash` may be empty.
  struct RequestKey {
    std::string call_id;
    std::string password{};
    std::string hash{};
  };
  /// Like commit(), but a repeated request returns the result of the first.
  wire::User commit_once(const RequestKey& asked,
                         const Principal& by,
                         const std::function<wire::User(wire::StoredAccounts&)>& edit);
  void save(const wire::StoredAccounts& accounts);
  void publish(wire::StoredAccounts accounts);
  [[nodiscard]] std::optional<Claims> claims_in(std::string_view secret);
  [[nodiscard]] wire::NewToken with_secret(const wire::Token& token) const;

  AccountStore& store_;
  const bool always_authenticate_;
  std::mutex commit_mutex_;
  // The last save failed, but may have taken effect. Guarded by commit_mutex_.
  bool is_store_in_doubt_ = false;
  mutable std::mutex mutex_;  // A leaf lock that guards all members below.
  std::shared_ptr<const wire::StoredAccounts> state_;
  std::shared_ptr<const SigningKey> key_;
  // Verifying a signature takes longer than a prediction, so results are cached. Keying by digest
  // prevents timing attacks on the lookup.
  std::unordered_map<Digest, Claims> verified_;
};

}  // namespace gradmill::coordinator
