// The calls of CoordinatorService that manage join tokens and certificates.
#pragma once

#include <wire/CoordinatorService.h>

#include "coordinator/adapter/client_session.h"

namespace gradmill::coordinator {

/// A base class of the coordinator's handler. thrift/coordinator.thrift documents the calls.
class EnrollmentHandler : public virtual wire::CoordinatorServiceIf {
 public:
  /// `session` must be valid during every call.
  explicit EnrollmentHandler(ClientSession& session) : session_(session) {}

  void enroll(wire::IssuedCertificate& response, const wire::EnrollRequest& request) final;
  void renewCertificate(wire::IssuedCertificate& response,
                        const wire::RenewCertificateRequest& request) final;
  void logOut(wire::Credential& response, const wire::LogOutRequest& request) final;
  void createJoinToken(wire::NewJoinToken& response,
                       const wire::CreateJoinTokenRequest& request) final;
  void listCredentials(wire::CredentialList& response,
                       const wire::ListCredentialsRequest& request) final;
  void revokeCredential(wire::Credential& response,
                        const wire::RevokeCredentialRequest& request) final;

 private:
  [[nodiscard]] Enrollments& enrollments() const {
    return require_enrollments(session_.parts().enrollments);
  }

  ClientSession& session_;
};

}  // namespace gradmill::coordinator
