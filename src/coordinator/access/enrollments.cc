#include "coordinator/access/enrollments.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "base/digest.h"
#include "base/error.h"
#include "base/event_log.h"
#include "base/json_text.h"
#include "base/plain_text.h"
#include "base/utc_time.h"
#include "wire/description.h"
#include "wire/json.h"

namespace gradmill::coordinator {
namespace {

using wire::CredentialRole;

constexpr std::size_t kCredentialHashDigits = 32;
constexpr std::size_t kCredentialDescriptionBytesMax = 128;
constexpr std::size_t kListedCredentialsMax = 1000;
constexpr std::chrono::seconds kJoinTokenLifetimeMax = std::chrono::days(3653);
// Until its record is deleted, an expired token is reported as expired rather than as unknown.
constexpr std::chrono::milliseconds kExpiredCredentialsKept = std::chrono::days(30);
constexpr const char* kNewTokenRemedy = "; ask an admin for a new token (gradmill token create)";
constexpr const char* kNewLoginRemedy =
    "; ask an admin for a new token (gradmill token create --user NAME), or run gradmill logout to "
    "work locally";

Error credential_refusal(const std::string& why) { return {ErrorCode::kNotAllowed, why}; }

std::string join_token_name(const std::string& secret) {
  return "token-" + sha256(secret).hex().substr(0, kCredentialHashDigits);
}

/// A user's role can change, so it is not part of the name.
std::string certificate_name(const wire::Credential& credential,
                             const std::string& signing_request) {
  return (credential.user.empty() ? wire::enum_name(credential.role) : "login") + '-' +
         pki::key_fingerprint(signing_request).substr(0, kCredentialHashDigits);
}

bool is_join_token(const wire::Credential& credential) { return credential.token.empty(); }

/// Returns UNKNOWN for a node.
Role user_role_of(const wire::Credential& credential) {
  switch (credential.role) {
    case CredentialRole::VIEWER:
      return Role::VIEWER;
    case CredentialRole::OPERATOR:
      return Role::OPERATOR;
    case CredentialRole::ADMIN:
      return Role::ADMIN;
    default:
      return Role::UNKNOWN;
  }
}

CredentialRole::type credential_role_of(Role role) {
  switch (role) {
    case Role::VIEWER:
      return CredentialRole::VIEWER;
    case Role::OPERATOR:
      return CredentialRole::OPERATOR;
    case Role::ADMIN:
      return CredentialRole::ADMIN;
    default:
      return CredentialRole::UNKNOWN;
  }
}

wire::Credential new_credential(const std::string& name,
                                CredentialRole::type role,
                                const std::string& description) {
  if (description.size() > kCredentialDescriptionBytesMax || !is_plain_text(description)) {
    throw invalid_input(fmt::format("the description must have at most {} printable characters",
                                    kCredentialDescriptionBytesMax));
  }
  wire::Credential credential;
  credential.name = name;
  credential.role = role;
  credential.description = description;
  credential.created = wall_now_ms();
  return credential;
}

void log_unowned_login(const wire::Credential& login) {
  log_event({.level = LogLevel::kWarning,
             .event = "unowned_login",
             .message = fmt::format(
                 "{} ({}, '{}') has no owner, so deleting a user does not revoke it; replace it "
                 "with gradmill token create --user NAME, or run gradmill token revoke",
                 login.name,
                 wire::enum_name(login.role),
                 login.description)});
}

}  // namespace

Enrollments::Enrollments(CredentialStore& store,
                         const Accounts& accounts,
                         pki::Authority authority,
                         EnrollmentOptions options)
    : store_(store),
      accounts_(accounts),
      authority_(std::move(authority)),
      options_(std::move(options)) {
  for (const std::string& text : store.load()) {
    const auto stored = wire::from_json<wire::Credential>(parse_ordered_json(text));
    credentials_.emplace(stored.name, stored);
    if (stored.role != CredentialRole::NODE && stored.user.empty() && why_invalid(stored).empty()) {
      log_unowned_login(stored);
    }
  }
  for (const StaticToken& given : options_.tokens) {
    wire::Credential token =
        new_credential(join_token_name(given.token.secret), given.role, given.option);
    token.expires = pki::inspect(authority_.certificate()).expires_ms;
    credentials_.emplace(token.name, token);  // A stored revocation takes precedence.
  }
}

std::optional<wire::Credential> Enrollments::find(const std::string& name) const {
  const std::lock_guard lock(mutex_);
  const auto found = credentials_.find(name);
  return found == credentials_.end() ? std::nullopt : std::optional(found->second);
}

UserRef Enrollments::owner_of(const std::string& name) const {
  const std::optional<wire::Credential> login = find(name);
  return login ? UserRef{login->user, login->user_id} : UserRef();
}

std::string Enrollments::why_invalid(const wire::Credential& credential) const {
  if (credential.revoked) {
    return credential.node.empty() ? "was revoked" : "was revoked (the node was removed)";
  }
  if (!credential.user.empty() &&
      accounts_.role_of({credential.user, credential.user_id}) == Role::UNKNOWN) {
    return "was revoked (its user was deleted)";
  }
  // The creator has seen the secret, and could use it to come back as a node or as another user.
  if (is_join_token(credential) && !credential.created_by.empty() &&
      accounts_.role_of({credential.created_by, credential.creator_id}) != Role::ADMIN) {
    return "was revoked (its creator is no longer an admin)";
  }
  return wall_now_ms() < credential.expires ? ""
                                            : "expired at " + utc_time_text(credential.expires);
}

wire::Credential Enrollments::with_current_role(wire::Credential credential) const {
  if (!credential.user.empty()) {
    credential.role = credential_role_of(accounts_.role_of({credential.user, credential.user_id}));
  }
  return credential;
}

wire::Credential Enrollments::validated(const wire::Credential& credential) const {
  // The role comes first, so that the check also sees a deletion that has left it UNKNOWN.
  wire::Credential current = with_current_role(credential);
  if (const std::string why = why_invalid(current); !why.empty()) {
    throw credential_refusal(
        fmt::format("the {} {}{}",
                    is_join_token(current) ? "token" : "certificate " + current.name,
                    why,
                    current.role == CredentialRole::NODE ? kNewTokenRemedy : kNewLoginRemedy));
  }
  return current;
}

wire::Credential Enrollments::valid_certificate(const std::string& name) const {
  if (name.empty()) {
    throw credential_refusal("this operation requires a certificate; run gradmill login");
  }
  const std::optional<wire::Credential> certificate = find(name);
  if (!certificate || is_join_token(*certificate)) {
    throw credential_refusal("this cluster has no record of the certificate " +
                             quoted_value(name, 64) + kNewTokenRemedy);
  }
  return validated(*certificate);
}

wire::Credential Enrollments::valid_token(const wire::EnrollRequest& request) const {
  // The lookup compares hashes, so its timing reveals nothing about a secret.
  const std::optional<wire::Credential> token = find(join_token_name(request.secret));
  if (!token) {
    throw credential_refusal(std::string("the token is wrong or unknown") + kNewTokenRemedy);
  }
  wire::Credential valid = validated(*token);
  if (request.is_node != (token->role == CredentialRole::NODE)) {
    throw credential_refusal(
        request.is_node ? "this is a login token, which cannot add a node; create a node token "
                          "with gradmill token create --role node"
                        : "this is a node token, which cannot log in; create a login token with "
                          "gradmill token create --user NAME");
  }
  return valid;
}

void Enrollments::check(const std::string& name, Right right) const {
  if (name.empty() && (right == Right::kConnect || right == Right::kEnroll)) {
    return;
  }
  const wire::Credential certificate = valid_certificate(name);
  if (right == Right::kConnect || right == Right::kEnroll) {
    return;
  }
  const bool is_node = certificate.role == CredentialRole::NODE;
  if (is_node != (right == Right::kJoin)) {
    throw credential_refusal("'" + name +
                             (is_node ? "' is a node; this operation requires gradmill login"
                                      : "' is not a node; join with a node token"));
  }
  if (!is_node) {
    check_role(
        certificate.user.empty() ? name : certificate.user, user_role_of(certificate), right);
  }
}

bool Enrollments::is_operator(const std::string& name) const {
  const std::optional<wire::Credential> certificate = find(name);
  return certificate && user_role_of(with_current_role(*certificate)) >= Role::OPERATOR;
}

wire::CredentialList Enrollments::list() const {
  std::vector<wire::Credential> valid;
  {
    const std::lock_guard lock(mutex_);
    for (const auto& [name, credential] : credentials_) {
      valid.push_back(credential);
    }
  }
  std::erase_if(
      valid, [&](const wire::Credential& credential) { return !why_invalid(credential).empty(); });
  std::ranges::sort(valid, std::greater(), &wire::Credential::created);
  wire::CredentialList lists;
  for (const wire::Credential& credential : valid) {
    auto& certificates = credential.role == CredentialRole::NODE ? lists.nodes : lists.logins;
    auto& target = is_join_token(credential) ? lists.tokens : certificates;
    if (target.size() < kListedCredentialsMax) {
      target.push_back(with_current_role(credential));
    }
  }
  return lists;
}

wire::NewJoinToken Enrollments::create_token(const wire::CreateJoinTokenRequest& request,
                                             const UserRef& creator) {
  if (request.role < CredentialRole::UNKNOWN || request.role > CredentialRole::NODE) {
    throw invalid_input("unknown role; expected node, viewer, operator or admin");
  }
  if (request.seconds < 1 || request.seconds > kJoinTokenLifetimeMax.count()) {
    throw invalid_input("a token's lifetime must be from 1 second to 10 years");
  }
  const bool is_login = !request.user.empty();
  const UserRef owner = is_login ? accounts_.resolve(request.user) : UserRef();
  const auto role = is_login ? credential_role_of(accounts_.role_of(owner)) : CredentialRole::NODE;
  if (request.role != CredentialRole::UNKNOWN && request.role != role) {
    throw invalid_input(
        is_login
            ? fmt::format("a login has the role of its user, and '{}' has the role {}; omit "
                          "the role, or change it with gradmill user role",
                          owner.name,
                          wire::enum_name(role))
            : "a login belongs to a user; name the user, as in gradmill token create --user NAME");
  }
  const pki::JoinToken token = pki::generate_join_token(authority_.fingerprint());
  wire::NewJoinToken created;
  created.credential = new_credential(join_token_name(token.secret), role, request.description);
  created.credential.expires = created.credential.created + 1000 * request.seconds;
  created.credential.user = owner.name;
  created.credential.user_id = owner.id;
  created.credential.created_by = creator.name;
  created.credential.creator_id = creator.id;
  created.token = token.text();
  created.command = fmt::format("gradmill {} {} --token {}",
                                is_login ? "login" : "join",
                                as_argument(options_.coordinator.text()),
                                created.token);
  const std::lock_guard lock(commit_mutex_);
  commit(created.credential);
  return created;
}

wire::IssuedCertificate Enrollments::enroll(const wire::EnrollRequest& request) {
  // The token comes first, so that an unauthenticated peer never reaches the ASN.1 parser.
  const std::lock_guard lock(commit_mutex_);
  const wire::Credential token = valid_token(request);
  const std::string name = certificate_name(token, request.signing_request);
  if (credentials_.contains(name)) {
    const wire::Credential earlier = valid_certificate(name);
    if (earlier.user != token.user) {
      throw credential_refusal("this key belongs to another user's login; use a new key");
    }
    return issue(earlier, request.signing_request);
  }
  wire::Credential certificate = new_credential(name, token.role, request.description);
  certificate.token = token.name;
  certificate.user = token.user;
  certificate.user_id = token.user_id;
  certificate.created_by = token.created_by;
  certificate.creator_id = token.creator_id;
  return issue(certificate, request.signing_request);
}

wire::IssuedCertificate Enrollments::renew(const std::string& name,
                                           const std::string& signing_request) {
  const std::lock_guard lock(commit_mutex_);
  const wire::Credential certificate = valid_certificate(name);
  if (certificate_name(certificate, signing_request) != name) {
    throw credential_refusal("a certificate can be renewed only for its own key");
  }
  return issue(certificate, signing_request);
}

wire::IssuedCertificate Enrollments::issue(const wire::Credential& credential,
                                           const std::string& signing_request) {
  wire::IssuedCertificate issued;
  // Without host names, a node's certificate cannot impersonate the web UI.
  issued.certificate = authority_.issue(signing_request,
                                        {.name = credential.name,
                                         .lifetime = options_.certificate_lifetime,
                                         .is_server = credential.role == CredentialRole::NODE});
  issued.ca = authority_.certificate();
  issued.credential = credential;
  issued.credential.expires =
      std::max(credential.expires, pki::inspect(issued.certificate).expires_ms);
  commit(issued.credential);
  return issued;
}

wire::Credential Enrollments::revoke(const std::string& name) {
  const std::lock_guard lock(commit_mutex_);
  std::optional<wire::Credential> credential = find(name);
  if (!credential) {
    // The name is not quoted, because the caller may have passed a secret by mistake.
    throw Error(ErrorCode::kNotFound,
                "no such token or certificate; use a name from gradmill token list");
  }
  credential->revoked = true;
  commit(*credential);
  return *credential;
}

void Enrollments::revoke_lapsed_tokens(const std::string& user) {
  const std::lock_guard lock(commit_mutex_);
  std::vector<wire::Credential> lapsed;
  for (const auto& [name, token] : credentials_) {
    if (is_join_token(token) && token.created_by == user && !token.revoked &&
        wall_now_ms() < token.expires && !why_invalid(token).empty()) {
      lapsed.push_back(token);
    }
  }
  for (wire::Credential& token : lapsed) {
    token.revoked = true;
    commit(token);
  }
}

void Enrollments::bind_node(const std::string& name, const Address& address) {
  const std::lock_guard lock(commit_mutex_);
  wire::Credential certificate = valid_certificate(name);
  if (std::exchange(certificate.node, address.text()) != address.text()) {
    commit(certificate);
  }
}

void Enrollments::revoke_node(const Address& address) {
  const std::lock_guard lock(commit_mutex_);
  const std::string node = address.text();
  std::vector<wire::Credential> bound;
  for (const auto& [name, credential] : credentials_) {
    if (credential.node == node && !credential.revoked) {
      bound.push_back(credential);
    }
  }
  for (wire::Credential& certificate : bound) {
    certificate.revoked = true;
    commit(certificate);
  }
}

void Enrollments::commit(const wire::Credential& credential) {
  const std::int64_t cutoff = wall_now_ms() - kExpiredCredentialsKept.count();
  std::vector<std::string> obsolete;
  for (const auto& [name, other] : credentials_) {
    if (other.expires < cutoff) {
      obsolete.push_back(name);
    }
  }
  store_.save(credential.name, wire::to_json(credential).dump(), obsolete);
  const std::lock_guard lock(mutex_);
  for (const std::string& name : obsolete) {
    credentials_.erase(name);
  }
  credentials_[credential.name] = credential;
}

Enrollments& require_enrollments(Enrollments* enrollments) {
  if (enrollments == nullptr) {
    throw invalid_input(
        "this coordinator issues no join tokens; start it with --auto-tls, or use gradmill up "
        "--host HOST");
  }
  return *enrollments;
}

}  // namespace gradmill::coordinator
