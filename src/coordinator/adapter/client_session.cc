#include "coordinator/adapter/client_session.h"

namespace gradmill::coordinator {

void ClientSession::record_change(const char* action, const std::string& subject) const {
  if (caller_.address && (caller_.access != nullptr || parts_.accounts.key() != nullptr)) {
    wire::AuditEntry entry;
    entry.user = caller_.name;
    entry.address = *caller_.address;
    entry.action = action;
    entry.subject = subject;
    parts_.audit.add(std::move(entry));
  }
}

void ClientSession::allow(Right right) const {
  // Checked on every call, because the first user can be created while a connection is open.
  if (caller_.is_anonymous && parts_.accounts.requires_authentication()) {
    wire::translate([] {
      throw Error(ErrorCode::kNotAllowed,
                  "the coordinator requires authentication; without TLS, this port accepts only "
                  "the local account that runs the coordinator; use that account or the HTTP "
                  "API, or set up TLS (--auto-tls or --tls-cert)");
    });
  }
  if (caller_.access != nullptr) {
    wire::translate([&] { caller_.access->check(caller_.name, right); });
  }
}

}  // namespace gradmill::coordinator
