#include "coordinator/access/accounts.h"

#include <algorithm>

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "base/error.h"
#include "base/json_text.h"
#include "base/plain_text.h"
#include "base/random_id.h"
#include "base/utc_time.h"
#include "coordinator/access/password.h"
#include "coordinator/ports/job_store.h"
#include "wire/json.h"
#include "wire/wire_convert.h"

namespace gradmill::coordinator {
namespace {

constexpr std::size_t kUsersMax = 1000;
constexpr std::size_t kUserChangesMax = 1000;  // Every sign-in rewrites the whole list.
constexpr std::size_t kTokensOfUserMax = 50;
constexpr std::size_t kNameOfUserBytesMax = 64;
constexpr std::int64_t kDaySeconds = 86'400;

void check_user_name(const std::string& name) {
  const auto is_plain = [](unsigned char character) {
    return std::isalnum(character) != 0 || character == '-' || character == '_' ||
           character == '.' || character == '@';
  };
  if (name.empty() || name.size() > kNameOfUserBytesMax || name.front() == '.' ||
      name.front() == '-' || !std::all_of(name.begin(), name.end(), is_plain)) {
    throw invalid_input(quoted_value(name, kNameOfUserBytesMax) +
                        " is not a valid user name: use 1 to 64 letters, digits and - _ . @, not "
                        "starting with - or .");
  }
}

Role role_or(Role given, Role fallback) {
  if (given < Role::UNKNOWN || given > Role::ADMIN) {
    throw invalid_input("unknown role; expected viewer, operator or admin");
  }
  return given == Role::UNKNOWN ? fallback : given;
}

auto& user_in(auto& accounts, const std::string& name) {
  const auto found = accounts.users.find(name);
  if (found == accounts.users.end()) {
    throw Error(ErrorCode::kNotFound, "no such user: " + quoted_value(name, kNameOfUserBytesMax));
  }
  return found->second;
}

bool has_admin(const wire::StoredAccounts& accounts) {
  return std::any_of(accounts.users.begin(), accounts.users.end(), [](const auto& entry) {
    return entry.second.user.role == Role::ADMIN;
  });
}

/// Returns whether the credentials and role of `who` are still valid.
bool is_still_valid(const Principal& who, const wire::StoredAccounts& accounts) {
  const auto found = accounts.users.find(who.user);
  if (found == accounts.users.end() || found->second.user.role < who.role) {
    return false;
  }
  const wire::StoredUser& account = found->second;
  if (who.by_login) {
    return who.user_id == account.id;
  }
  const std::vector<wire::Token>& tokens = who.by_api_token ? account.tokens : account.sessions;
  return who.token_id.empty() ? who.password_hash == account.password_hash
                              : std::any_of(tokens.begin(), tokens.end(), [&](const auto& token) {
                                  return token.token_id == who.token_id;
                                });
}

void set_password(wire::StoredUser& user, const std::string& hash) {
  user.password_hash = hash;
  user.sessions.clear();
}

wire::Token new_token(const std::string& user, Role role, std::int64_t seconds) {
  wire::Token token;
  token.token_id = random_id(32);
  token.user = user;
  token.role = role;
  token.created = wall_now_ms();
  token.expires = token.created + 1000 * seconds;
  return token;
}

}  // namespace

Accounts::Accounts(AccountStore& store, bool always_authenticate)
    : store_(store), always_authenticate_(always_authenticate) {
  const std::string text = store.load();
  publish(text.empty() ? wire::StoredAccounts()
                       : wire::from_json<wire::StoredAccounts>(parse_ordered_json(text)));
}

std::shared_ptr<const wire::StoredAccounts> Accounts::state() const {
  const std::lock_guard lock(mutex_);
  return state_;
}

std::shared_ptr<const SigningKey> Accounts::key() const {
  const std::lock_guard lock(mutex_);
  return key_;
}

void Accounts::publish(wire::StoredAccounts accounts) {
  const std::lock_guard lock(mutex_);
  if (key_ == nullptr && !accounts.signing_key.empty()) {
    key_ = std::make_shared<const SigningKey>(accounts.signing_key);
  }
  state_ = std::make_shared<const wire::StoredAccounts>(std::move(accounts));
}

void Accounts::save(const wire::StoredAccounts& accounts) {
  is_store_in_doubt_ = true;
  store_.save(wire::to_json(accounts).dump());
  is_store_in_doubt_ = false;
}

void Accounts::commit(const Principal& by, const std::function<void(wire::StoredAccounts&)>& edit) {
  const std::lock_guard lock(commit_mutex_);
  wire::StoredAccounts accounts = *state();
  if (is_store_in_doubt_) {
    save(accounts);  // Rolls back the change that was reported as failed.
  }
  if (!by.user.empty() && !is_still_valid(by, accounts)) {
    throw Error(ErrorCode::kNotAllowed, "your account has been changed or deleted; sign in again");
  }
  const auto has_expired = [now = wall_now_ms()](const wire::Token& token) {
    return token.expires <= now;
  };
  for (auto& [name, user] : accounts.users) {
    std::erase_if(user.tokens, has_expired);
    std::erase_if(user.sessions, has_expired);
  }
  std::erase_if(accounts.changes, [now = wall_now_ms()](const wire::StoredUserChange& change) {
    return std::chrono::milliseconds(now - change.made_ms) > kCallsKept;
  });
  edit(accounts);
  if (has_admin(*state()) && !has_admin(accounts) && !accounts.users.empty()) {
    throw invalid_input("cannot remove the last admin; give another user the admin role first");
  }
  if (accounts.signing_key.empty()) {
    accounts.signing_key = SigningKey::generate();
  }
  if (accounts != *state()) {
    save(accounts);
    publish(std::move(accounts));
  }
}

wire::User Accounts::commit_once(const RequestKey& asked,
                                 const Principal& by,
                                 const std::function<wire::User(wire::StoredAccounts&)>& edit) {
  wire::StoredUserChange change;
  change.call_id = wire::call_from(asked.call_id);
  change.made_ms = wall_now_ms();
  change.password_hash = asked.hash;
  commit(by, [&](wire::StoredAccounts& accounts) {
    auto& changes = accounts.changes;
    const auto earlier = std::ranges::find_if(changes, [&](const wire::StoredUserChange& saved) {
      return saved.call_id == asked.call_id &&
             (asked.hash.empty() ? saved.password_hash.empty()
                                 : matches_hash(asked.password, saved.password_hash));
    });
    if (earlier != changes.end()) {
      change = *earlier;
      return;
    }
    change.answer = edit(accounts);
    if (!change.call_id.empty()) {
      changes.push_back(change);
    }
    if (changes.size() > kUserChangesMax) {
      changes.erase(changes.begin());
    }
  });
  return change.answer;
}

UserRef Accounts::resolve(const std::string& name) const {
  return {name, user_in(*state(), name).id};
}

Role Accounts::role_of(const UserRef& user) const {
  const auto accounts = state();
  const auto found = accounts->users.find(user.name);
  return found != accounts->users.end() && found->second.id == user.id ? found->second.user.role
                                                                       : Role::UNKNOWN;
}

std::vector<wire::User> Accounts::users() const {
  const auto accounts = state();
  std::vector<wire::User> all;
  for (const auto& [name, account] : accounts->users) {
    all.push_back(account.user);
  }
  return all;
}

wire::User Accounts::add(const wire::AddUserRequest& request, const Principal& by) {
  check_user_name(request.name);
  wire::StoredUser added;
  added.password_hash = hash_password(request.password);
  added.id = random_id(32);
  added.user.name = request.name;
  added.user.created = wall_now_ms();
  const RequestKey asked = {request.call_id, request.password, added.password_hash};
  return commit_once(asked, by, [&](wire::StoredAccounts& accounts) {
    added.user.role = role_or(request.role, accounts.users.empty() ? Role::ADMIN : Role::VIEWER);
    const auto [place, is_new] = accounts.users.emplace(request.name, added);
    added = place->second;
    if (!is_new && (role_or(request.role, added.user.role) != added.user.role ||
                    !matches_hash(request.password, added.password_hash))) {
      throw invalid_input("user '" + request.name + "' already exists");
    }
    if (accounts.users.size() > kUsersMax) {
      throw invalid_input(fmt::format("a coordinator can have at most {} users", kUsersMax));
    }
    return added.user;
  });
}

wire::User Accounts::change(const wire::ChangeUserRequest& request, const Principal& by) {
  const std::string hash = request.__isset.password ? hash_password(request.password) : "";
  return commit_once(
      {request.call_id, request.password, hash}, by, [&](wire::StoredAccounts& accounts) {
        wire::StoredUser& account = user_in(accounts, request.name);
        account.user.role = role_or(request.role, account.user.role);
        if (!hash.empty()) {
          set_password(account, hash);
        }
        return account.user;
      });
}

Principal Accounts::change_password(const Principal& owner, const std::string& password) {
  const std::string hash = hash_password(password);
  commit(owner, [&](wire::StoredAccounts& accounts) {
    set_password(user_in(accounts, owner.user), hash);
  });
  return {.user = owner.user, .role = owner.role, .password_hash = hash, .user_id = owner.user_id};
}

wire::User Accounts::remove(const wire::DeleteUserRequest& request, const Principal& by) {
  return commit_once({request.call_id}, by, [&](wire::StoredAccounts& accounts) {
    wire::User removed = user_in(accounts, request.name).user;
    accounts.users.erase(request.name);
    require_input(by.user.empty() || !accounts.users.empty(),
                  "deleting the last user would revoke your own login; add another admin first");
    return removed;
  });
}

std::optional<Principal> Accounts::by_password(const std::string& name,
                                               const std::string& password) const {
  const auto hash_in = [&](const wire::StoredAccounts& accounts) {
    return accounts.users.contains(name) ? accounts.users.at(name).password_hash : "";
  };
  const std::string hash = hash_in(*state());
  if (!matches_hash(password, hash)) {
    return std::nullopt;
  }
  const auto accounts = state();  // The password may have been changed meanwhile.
  if (hash_in(*accounts) != hash) {
    return std::nullopt;
  }
  const wire::StoredUser& account = accounts->users.at(name);
  return Principal{
      .user = name, .role = account.user.role, .password_hash = hash, .user_id = account.id};
}

std::optional<Claims> Accounts::claims_in(std::string_view secret) {
  constexpr std::size_t kVerifiedMax = 4096;
  const Digest digest = sha256(secret);
  std::unique_lock lock(mutex_);
  if (const auto found = verified_.find(digest); found != verified_.end()) {
    return found->second;
  }
  const std::shared_ptr<const SigningKey> signer = key_;
  lock.unlock();
  std::optional<Claims> claims =
      signer == nullptr ? std::nullopt : signer->verify(std::string(secret));
  if (claims) {
    lock.lock();
    if (verified_.size() >= kVerifiedMax) {
      verified_.clear();
    }
    verified_.emplace(digest, *claims);
  }
  return claims;
}

std::optional<Principal> Accounts::by_token(std::string_view secret) {
  const std::optional<Claims> claims = claims_in(secret);
  const auto accounts = state();
  if (!claims || !claims->hold_at(wall_now_ms() / 1000) ||
      !accounts->users.contains(claims->user)) {
    return std::nullopt;
  }
  const wire::StoredUser& owner = accounts->users.at(claims->user);
  Principal principal{
      .user = claims->user, .role = owner.user.role, .token_id = claims->id, .user_id = owner.id};
  const auto is_it = [&](const wire::Token& token) { return token.token_id == claims->id; };
  if (const auto token = std::find_if(owner.tokens.begin(), owner.tokens.end(), is_it);
      token != owner.tokens.end()) {
    principal.role = std::min(token->role, owner.user.role);
    principal.by_api_token = true;
    return principal;
  }
  if (std::any_of(owner.sessions.begin(), owner.sessions.end(), is_it)) {
    return principal;
  }
  return std::nullopt;
}

wire::NewToken Accounts::with_secret(const wire::Token& token) const {
  wire::NewToken made;
  made.token = token;
  made.secret = key()->sign({token.token_id,
                             token.user,
                             wire::enum_name(token.role),
                             token.created / 1000,
                             token.expires / 1000});
  return made;
}

wire::NewToken Accounts::open_session(const Principal& owner) {
  wire::Token session;
  commit(owner, [&](wire::StoredAccounts& accounts) {
    wire::StoredUser& account = user_in(accounts, owner.user);
    if (account.sessions.size() >= kTokensOfUserMax) {
      account.sessions.erase(account.sessions.begin());
    }
    session =
        account.sessions.emplace_back(new_token(owner.user, account.user.role, 7 * kDaySeconds));
  });
  return with_secret(session);
}

wire::NewToken Accounts::add_token(const Principal& owner, const wire::AddTokenRequest& request) {
  if (request.name.empty() || request.name.size() > kNameOfUserBytesMax ||
      !is_plain_text(request.name)) {
    throw invalid_input("'name' must describe the token in 1 to 64 printable characters");
  }
  if (request.seconds < 1 || request.seconds > 3653 * kDaySeconds) {
    throw invalid_input("'seconds' must be from 1 to " + std::to_string(3653 * kDaySeconds));
  }
  wire::Token token = new_token(owner.user, role_or(request.role, owner.role), request.seconds);
  token.name = request.name;
  if (owner.by_api_token) {
    throw Error(ErrorCode::kNotAllowed,
                "a token cannot create other tokens; sign in or use HTTP Basic authentication");
  }
  if (token.role > owner.role) {
    throw Error(ErrorCode::kNotAllowed,
                "'" + owner.user + "' has the role " + wire::enum_name(owner.role) +
                    " and cannot create a token with a higher role");
  }
  commit(owner, [&](wire::StoredAccounts& accounts) {
    std::vector<wire::Token>& all = user_in(accounts, owner.user).tokens;
    if (all.size() >= kTokensOfUserMax) {
      throw invalid_input(
          fmt::format("a user can have at most {} tokens; revoke one", kTokensOfUserMax));
    }
    all.push_back(token);
  });
  return with_secret(token);
}

std::vector<wire::Token> Accounts::tokens(const Principal& caller) const {
  const auto accounts = state();
  std::vector<wire::Token> all;
  for (const auto& [name, account] : accounts->users) {
    if (name == caller.user || caller.role == Role::ADMIN) {
      all.insert(all.end(), account.tokens.begin(), account.tokens.end());
    }
  }
  return all;
}

void Accounts::revoke(const Principal& caller, const std::string& token_id) {
  commit(caller, [&](wire::StoredAccounts& accounts) {
    std::size_t revoked = 0;
    for (auto& entry : accounts.users) {
      wire::StoredUser& account = entry.second;
      const auto is_it = [&](const wire::Token& token) {
        return token.token_id == token_id &&
               (caller.role == Role::ADMIN ||
                (token.user == caller.user &&
                 std::min(token.role, account.user.role) <= caller.role));
      };
      revoked += std::erase_if(account.tokens, is_it) + std::erase_if(account.sessions, is_it);
    }
    if (revoked == 0) {
      throw Error(ErrorCode::kNotFound,
                  "no such token: " + quoted_value(token_id, kNameOfUserBytesMax));
    }
  });
}

}  // namespace gradmill::coordinator
