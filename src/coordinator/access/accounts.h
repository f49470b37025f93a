// The users who sign in, with their sessions and tokens.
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

/// Who has proved to be there.
struct Principal {
  std::string user{};  ///< Empty: nobody.
  Role role = Role::UNKNOWN;
  std::string token_id{};       ///< Of the session or token by which; empty: by a password.
  bool by_api_token = false;    ///< Which makes no others: they would outlive its revocation.
  std::string password_hash{};  ///< What the password matched, if it was by one.
};

/// Thread-safe; no reader waits for the disk or for a hash. Changes are durable on return. They
/// throw Error: kNotFound for an unknown user or token, kInvalidInput that says what is wrong, and
/// as the store and password.h do. As long as there are users, one of them stays an admin once one
/// is.
///
/// A change that a Principal asks for counts only if his password, session or token and his role
/// still hold at its commit, and else throws Error(kNotAllowed). So no request under way undoes a
/// new password or role, and two admins cannot delete each other and leave the port open to all.
/// Requests with the same `call_id` and password are one change, which is made once and gives all
/// the same answer, for kCallsKept or a thousand changes.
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
  /// By name.
  [[nodiscard]] std::vector<wire::User> users() const;
  wire::User add(const wire::AddUserRequest& request, const Principal& by = {});
  wire::User change(const wire::ChangeUserRequest& request, const Principal& by = {});
  /// Ends the sessions of `owner`, and returns him as his new password proves him.
  [[nodiscard]] Principal change_password(const Principal& owner, const std::string& password);
  wire::User remove(const wire::DeleteUserRequest& request, const Principal& by = {});

  /// Nothing for an unknown user and for a wrong password alike.
  [[nodiscard]] std::optional<Principal> by_password(const std::string& name,
                                                     const std::string& password) const;
  /// Nothing for what is forged, expired, not valid yet, or revoked.
  [[nodiscard]] std::optional<Principal> by_token(std::string_view secret);

  /// Lasts a week. The oldest of a user's many ends by it.
  [[nodiscard]] wire::NewToken open_session(const Principal& owner);
  /// Throws Error(kNotAllowed) for a higher role than the owner has, and to an API token.
  [[nodiscard]] wire::NewToken add_token(const Principal& owner,
                                         const wire::AddTokenRequest& request);
  /// Those of the caller; an admin gets all.
  [[nodiscard]] std::vector<wire::Token> tokens(const Principal& caller) const;
  /// Ends one of tokens() whose role is no higher than the caller's, or a session.
  void revoke(const Principal& caller, const std::string& token_id);
  /// What verifies tokens; null before the first user.
  [[nodiscard]] std::shared_ptr<const SigningKey> key() const;

 private:
  [[nodiscard]] std::shared_ptr<const wire::StoredAccounts> state() const;
  /// Lets `edit` change a copy, which counts once it is durable.
  void commit(const Principal& by, const std::function<void(wire::StoredAccounts&)>& edit);
  /// What tells a request about a user from others. `password` and its `hash` may be empty.
  struct Asked {
    std::string call_id;
    std::string password{};
    std::string hash{};
  };
  /// As commit(), unless that was done for the same request; returns what `edit` did then.
  wire::User commit_once(const Asked& asked,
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
  mutable std::mutex mutex_;  // a leaf; guards all below
  std::shared_ptr<const wire::StoredAccounts> state_;
  std::shared_ptr<const SigningKey> key_;
  // To verify takes longer than to predict. Tokens go by their digests, so that the time of a
  // comparison tells nothing of them.
  std::unordered_map<Digest, Claims> verified_;
};

}  // namespace gradmill::coordinator
