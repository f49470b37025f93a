#include "coordinator/access/enrollments.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "base/digest.h"
#include "base/error.h"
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

Error credential_refusal(const std::string& why) { return {ErrorCode::kNotAllowed, why}; }

std::string join_token_name(const std::string& secret) {
  return "token-" + sha256(secret).hex().substr(0, kCredentialHashDigits);
}

std::string certificate_name(CredentialRole::type role, const std::string& signing_request) {
  return wire::enum_name(role) + '-' +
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

void check_in_force(const wire::Credential& credential) {
  if (!credential.revoked && wall_now_ms() < credential.expires) {
    return;
  }
  throw credential_refusal(fmt::format(
      "the {} {}{}{}",
      is_join_token(credential) ? "token" : "certificate " + credential.name,
      credential.revoked ? "was revoked" : "expired at " + utc_time_text(credential.expires),
      credential.revoked && !credential.node.empty() ? " (the node was removed)" : "",
      kNewTokenRemedy));
}

}  // namespace

Enrollments::Enrollments(CredentialStore& store,
                         pki::Authority authority,
                         EnrollmentOptions options)
    : store_(store), authority_(std::move(authority)), options_(std::move(options)) {
  for (const std::string& text : store.load()) {
    const auto stored = wire::from_json<wire::Credential>(parse_ordered_json(text));
    credentials_.emplace(stored.name, stored);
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

wire::Credential Enrollments::valid_certificate(const std::string& name) const {
  if (name.empty()) {
    throw credential_refusal("this operation requires a certificate; run gradmill login");
  }
  std::optional<wire::Credential> certificate = find(name);
  if (!certificate || is_join_token(*certificate)) {
    throw credential_refusal("this cluster has no record of the certificate " +
                             quoted_value(name, 64) + kNewTokenRemedy);
  }
  check_in_force(*certificate);
  return *std::move(certificate);
}

wire::Credential Enrollments::valid_token(const wire::EnrollRequest& request) const {
  // The lookup compares hashes, so its timing reveals nothing about a secret.
  const std::optional<wire::Credential> token = find(join_token_name(request.secret));
  if (!token) {
    throw credential_refusal(std::string("the token is wrong or unknown") + kNewTokenRemedy);
  }
  check_in_force(*token);
  if (request.is_node != (token->role == CredentialRole::NODE)) {
    throw credential_refusal(
        request.is_node ? "this is a login token, which cannot add a node; create a node token "
                          "with gradmill token create --role node"
                        : "this is a node token, which cannot log in; create a login token with "
                          "gradmill token create --role operator");
  }
  return *token;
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
    check_role(name, user_role_of(certificate), right);
  }
}

bool Enrollments::is_operator(const std::string& name) const {
  const std::optional<wire::Credential> certificate = find(name);
  return certificate && user_role_of(*certificate) >= Role::OPERATOR;
}

wire::CredentialList Enrollments::list() const {
  std::vector<wire::Credential> valid;
  const std::int64_t now = wall_now_ms();
  {
    const std::lock_guard lock(mutex_);
    for (const auto& [name, credential] : credentials_) {
      if (!credential.revoked && now < credential.expires) {
        valid.push_back(credential);
      }
    }
  }
  std::ranges::sort(valid, std::greater(), &wire::Credential::created);
  wire::CredentialList lists;
  for (const wire::Credential& credential : valid) {
    auto& certificates = credential.role == CredentialRole::NODE ? lists.nodes : lists.logins;
    auto& target = is_join_token(credential) ? lists.tokens : certificates;
    if (target.size() < kListedCredentialsMax) {
      target.push_back(credential);
    }
  }
  return lists;
}

wire::NewJoinToken Enrollments::create_token(const wire::CreateJoinTokenRequest& request) {
  if (request.role < CredentialRole::UNKNOWN || request.role > CredentialRole::NODE) {
    throw invalid_input("unknown role; expected node, viewer, operator or admin");
  }
  if (request.seconds < 1 || request.seconds > kJoinTokenLifetimeMax.count()) {
    throw invalid_input("a token's lifetime must be from 1 second to 10 years");
  }
  const auto role = request.role == CredentialRole::UNKNOWN ? CredentialRole::NODE : request.role;
  const pki::JoinToken token = pki::generate_join_token(authority_.fingerprint());
  wire::NewJoinToken created;
  created.credential = new_credential(join_token_name(token.secret), role, request.description);
  created.credential.expires = created.credential.created + 1000 * request.seconds;
  created.token = token.text();
  created.command = fmt::format("gradmill {} {} --token {}",
                                role == CredentialRole::NODE ? "join" : "login",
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
  const std::string name = certificate_name(token.role, request.signing_request);
  if (credentials_.contains(name)) {
    return issue(valid_certificate(name), request.signing_request);
  }
  wire::Credential certificate = new_credential(name, token.role, request.description);
  certificate.token = token.name;
  return issue(certificate, request.signing_request);
}

wire::IssuedCertificate Enrollments::renew(const std::string& name,
                                           const std::string& signing_request) {
  const std::lock_guard lock(commit_mutex_);
  const wire::Credential certificate = valid_certificate(name);
  if (certificate_name(certificate.role, signing_request) != name) {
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
