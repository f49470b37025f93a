#include "coordinator/adapter/enrollment_handler.h"

#include "coordinator/access/audit_log.h"
#include "wire/wire_convert.h"

namespace gradmill::coordinator {

void EnrollmentHandler::enroll(wire::IssuedCertificate& response,
                               const wire::EnrollRequest& request) {
  response = session_.audit_refusal("enroll", [&] { return enrollments().enroll(request); });
  session_.record_enrollment(response.credential);
}

void EnrollmentHandler::renewCertificate(wire::IssuedCertificate& response,
                                         const wire::RenewCertificateRequest& request) {
  response = session_.audit_refusal("renewCertificate", [&] {
    return enrollments().renew(session_.caller().name, request.signing_request);
  });
}

void EnrollmentHandler::logOut(wire::Credential& response, const wire::LogOutRequest& /*request*/) {
  response = wire::translate([&] { return enrollments().revoke(session_.caller().name); });
  session_.record_change("logOut", response.name);
}

void EnrollmentHandler::createJoinToken(wire::NewJoinToken& response,
                                        const wire::CreateJoinTokenRequest& request) {
  response =
      wire::translate([&] { return enrollments().create_token(request, session_.caller().user); });
  session_.record_change("createJoinToken", subject_of(response.credential));
}

void EnrollmentHandler::listCredentials(wire::CredentialList& response,
                                        const wire::ListCredentialsRequest& /*request*/) {
  response = wire::translate([&] { return enrollments().list(); });
}

void EnrollmentHandler::revokeCredential(wire::Credential& response,
                                         const wire::RevokeCredentialRequest& request) {
  response = wire::translate([&] { return enrollments().revoke(request.name); });
  session_.record_change("revokeCredential", response.name);
}

}  // namespace gradmill::coordinator
