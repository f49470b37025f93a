#include "coordinator/adapter/enrollment_handler.h"

#include "coordinator/access/audit_log.h"
#include "wire/wire_convert.h"

namespace gradmill::coordinator {

void EnrollmentHandler::enroll(wire::IssuedCertificate& response,
                               const wire::EnrollRequest& request) {
  response = wire::translate([&] { return require_enrollments(enrollments_).enroll(request); });
  record_change("enroll", response.credential.name + ' ' + response.credential.token);
}

void EnrollmentHandler::renewCertificate(wire::IssuedCertificate& response,
                                         const wire::RenewCertificateRequest& request) {
  response = wire::translate(
      [&] { return require_enrollments(enrollments_).renew(peer_, request.signing_request); });
}

void EnrollmentHandler::createJoinToken(wire::NewJoinToken& response,
                                        const wire::CreateJoinTokenRequest& request) {
  response =
      wire::translate([&] { return require_enrollments(enrollments_).create_token(request); });
  record_change("createJoinToken", subject_of(response.credential));
}

void EnrollmentHandler::listCredentials(wire::CredentialList& response,
                                        const wire::ListCredentialsRequest& /*request*/) {
  response = wire::translate([&] { return require_enrollments(enrollments_).list(); });
}

void EnrollmentHandler::revokeCredential(wire::Credential& response,
                                         const wire::RevokeCredentialRequest& request) {
  response =
      wire::translate([&] { return require_enrollments(enrollments_).revoke(request.name); });
  record_change("revokeCredential", response.name);
}

}  // namespace gradmill::coordinator
