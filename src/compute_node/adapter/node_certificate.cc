#include "compute_node/adapter/node_certificate.h"

#include <algorithm>
#include <utility>

#include "base/digest.h"
#include "base/environment.h"
#include "base/error.h"
#include "base/event_log.h"
#include "base/utc_time.h"
#include "net/pki/enrollment.h"
#include "net/pki/saved_credentials.h"

namespace gradmill::node {
namespace {

constexpr std::int64_t kRenewalPauseMaxMs = 600'000;

Error certificate_expired() {
  return {
      ErrorCode::kNotAllowed,
      "this node's certificate has expired; join again with a token from: gradmill token create"};
}

}  // namespace

NodeCertificate::NodeCertificate(rpc::TlsContext& context, std::string directory)
    : context_(context), directory_(std::move(directory)) {}

void NodeCertificate::obtain(const Address& coordinator,
                             const std::optional<pki::JoinToken>& token) {
  const std::string origin = token ? sha256(token->text()).hex() : "";
  const auto saved = directory_.empty() ? std::nullopt : pki::load_credentials(directory_);
  if (saved && (!token || saved->origin == origin) &&
      wall_now_ms() < pki::inspect(saved->credentials.cert).expires_ms) {
    install(saved->credentials);
    return;
  }
  if (!token) {
    throw saved
        ? certificate_expired()
        : invalid_input("--token is required, because " + directory_ +
                        " has no certificate yet; create a token with: gradmill token create");
  }
  const pki::Enrolled enrolled =
      pki::enroll(coordinator, *token, pki::Purpose::kNode, machine_name());
  if (!directory_.empty()) {
    pki::save_credentials(directory_, {enrolled.credentials, origin});
  }
  install(enrolled.credentials);
  log_event({.event = "enrolled", .fields = {{"certificate", enrolled.name}}});
}

void NodeCertificate::renew_if_due(const std::vector<Address>& coordinators) {
  const std::int64_t now = wall_now_ms();
  if (now >= validity_.expires_ms) {
    throw certificate_expired();
  }
  if (now < std::max(validity_.renews_ms, next_attempt_ms_)) {
    return;
  }
  next_attempt_ms_ = now + std::min((validity_.expires_ms - now) / 10, kRenewalPauseMaxMs);
  try {
    TlsCredentials renewed = credentials_;
    renewed.cert =
        pki::renew(coordinators[failures_ % coordinators.size()], credentials_).credentials.cert;
    install(renewed);
    if (!directory_.empty()) {
      pki::save_certificate(directory_, renewed.cert);
    }
    log_event({.event = "certificate_renewed",
               .fields = {{"expires", utc_time_text(validity_.expires_ms)}}});
  } catch (const Error& error) {
    ++failures_;
    log_event({.level = LogLevel::kWarning, .event = "renewal_failed", .message = error.what()});
  }
}

void NodeCertificate::install(const TlsCredentials& credentials) {
  context_.install(credentials);
  credentials_ = credentials;
  validity_ = pki::inspect(credentials.cert);
}

}  // namespace gradmill::node
