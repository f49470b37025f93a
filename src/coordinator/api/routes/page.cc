// Serves the CA certificate and the OpenAPI document.
#include "coordinator/api/routes/routes.h"
#include "serving/rest/openapi.h"
#include "serving/rest/static_files.h"

namespace gradmill::coordinator::web {
namespace {

http::Response openapi(Call& call) {
  static const rest::StaticFile file(
      kJson, share_bytes(rest::openapi_of({all_routes().begin(), all_routes().end()}).dump()));
  return file(call);
}

http::Response ca_certificate(Call& call) {
  return {.type = "application/x-pem-file",
          .body = require_enrollments(call.backend.enrollments).ca_certificate()};
}

}  // namespace

Routes page_routes() {
  return {
      {"GET /ca.crt", "getPage", "", ca_certificate},
      {"GET /openapi.json", "getOpenApi", "", openapi},
  };
}

}  // namespace gradmill::coordinator::web
