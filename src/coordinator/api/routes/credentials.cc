#include "coordinator/api/routes/routes.h"

namespace gradmill::coordinator::web {
namespace {

wire::NewJoinToken create_join_token(Call& call, const wire::CreateJoinTokenRequest& request) {
  wire::NewJoinToken created = call.invoke(&Service::createJoinToken, request);
  call.subject = subject_of(created.credential);
  return created;
}

wire::Credential revoke_credential(Call& call, const wire::RevokeCredentialRequest& request) {
  call.subject = "unknown";  // A wrong name may be a secret, which must stay out of the audit log.
  wire::Credential revoked = call.invoke(&Service::revokeCredential, request);
  call.subject = revoked.name;
  return revoked;
}

}  // namespace

Routes credential_routes() {
  return {
      route("POST /api/v1/join-tokens",
            "createJoinToken",
            "Create a token with which a node joins or a user logs in. Requires --auto-tls.",
            create_join_token)
          .failing(404),
      route("GET /api/v1/credentials",
            "listCredentials",
            "List join tokens, without their secrets, and issued certificates.",
            &Service::listCredentials)
          .failing(400),
      route("DELETE /api/v1/credentials/{name}",
            "revokeCredential",
            "Revoke a join token or a certificate.",
            revoke_credential),
  };
}

}  // namespace gradmill::coordinator::web
