// The calls of CoordinatorService that manage join tokens and certificates.
#pragma once

#include <string>
#include <utility>

#include <wire/CoordinatorService.h>

#include "coordinator/access/enrollments.h"

namespace gradmill::coordinator {

/// A base class of the coordinator's handler. thrift/coordinator.thrift documents the calls.
class EnrollmentHandler : public virtual wire::CoordinatorServiceIf {
 public:
  /// `enrollments` is null without --auto-tls. `peer` is the name in the caller's certificate.
  EnrollmentHandler(Enrollments* enrollments, std::string peer)
      : enrollments_(enrollments), peer_(std::move(peer)) {}

  void enroll(wire::IssuedCertificate& response, const wire::EnrollRequest& request) final;
  void renewCertificate(wire::IssuedCertificate& response,
                        const wire::RenewCertificateRequest& request) final;
  void createJoinToken(wire::NewJoinToken& response,
                       const wire::CreateJoinTokenRequest& request) final;
  void listCredentials(wire::CredentialList& response,
                       const wire::ListCredentialsRequest& request) final;
  void revokeCredential(wire::Credential& response,
                        const wire::RevokeCredentialRequest& request) final;

 private:
  /// Adds a successful change to the audit log.
  virtual void record_change(const char* action, const std::string& subject) const = 0;

  Enrollments* const enrollments_;
  const std::string peer_;
};

}  // namespace gradmill::coordinator
