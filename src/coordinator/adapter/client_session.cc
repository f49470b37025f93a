#include "coordinator/adapter/client_session.h"

namespace gradmill::coordinator {

wire::AuditEntry ClientSession::audit_entry(std::string_view action) const {
  wire::AuditEntry entry;
  entry.user = caller_.identity();
  entry.credential = caller_.name;
  entry.address = caller_.address.value_or("");
  entry.action = action;
  return entry;
}

void ClientSession::record_change(const char* action, const std::string& subject) const {
  if (caller_.address && (caller_.access != nullptr || parts_.accounts.key() != nullptr)) {
    wire::AuditEntry entry = audit_entry(action);
    entry.subject = subject;
    parts_.audit.add(std::move(entry), rule_of(action)->right);
  }
}

void ClientSession::record_enrollment(const wire::Credential& certificate) const {
  wire::AuditEntry entry = audit_entry("enroll");
  entry.user = certificate.user;
  entry.subject = certificate.name + ' ' + certificate.token;
  // A viewer can repeat this call at will, so it must not evict changes.
  const bool is_viewer = certificate.role == wire::CredentialRole::VIEWER;
  parts_.audit.add(std::move(entry), is_viewer ? Right::kView : Right::kOperate);
}

void ClientSession::record_refusal(std::string_view action, const std::string& message) const {
  if (!caller_.address) {
    return;
  }
  if (caller_.name.empty()) {
    parts_.audit.count_anonymous_refusal();
    return;
  }
  wire::AuditEntry entry = audit_entry(action);
  entry.failure = message;
  parts_.audit.add(std::move(entry), rule_of(action)->right);
}

void ClientSession::allow(std::string_view action, Right right) const {
  // Checked on every call, because users and roles can change while a connection is open.
  audit_refusal(action, [&] {
    if (caller_.is_anonymous && parts_.accounts.requires_authentication()) {
      throw Error(ErrorCode::kNotAllowed,
                  "the coordinator requires authentication; without TLS, this port accepts only "
                  "the local account that runs the coordinator; use that account or the HTTP "
                  "API, or set up TLS (--auto-tls or --tls-cert)");
    }
    if (caller_.access != nullptr) {
      caller_.access->check(caller_.name, right);
    }
  });
}

}  // namespace gradmill::coordinator
