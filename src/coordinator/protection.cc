#include "coordinator/protection.h"

namespace gradmill::coordinator {

Protection protection_of(const ServeRequest& request) {
  Protection protection;
  if (request.auto_tls) {
    protection.context = std::make_shared<rpc::TlsContext>(rpc::TlsRole::kEnrollingServer);
    protection.of_page = std::make_shared<rpc::TlsContext>(rpc::TlsRole::kWebServer);
  }
  if (!request.tls) {
    return protection;
  }
  const std::vector<std::string>& nodes = request.tls_nodes;
  protection.access = std::make_shared<AccessList>(nodes, request.tls_users);
  protection.context = std::make_shared<rpc::TlsContext>(*request.tls, rpc::TlsRole::kServer);
  protection.to_nodes = {.context = protection.context,
                         .names = std::make_shared<rpc::AllowedNames>(
                             rpc::AllowedNames{{nodes.begin(), nodes.end()}, kNodesOption})};
  if (request.http) {
    protection.of_page = std::make_shared<rpc::TlsContext>(*request.tls, rpc::TlsRole::kWebServer);
  }
  protection.on_hangup = [context = protection.context, of_page = protection.of_page] {
    context->reload();
    if (of_page != nullptr) {
      of_page->reload();
    }
  };
  return protection;
}

rpc::ClientTls tls_to_nodes(const Protection& protection, const Enrollments* enrollments) {
  if (enrollments == nullptr) {
    return protection.to_nodes;
  }
  const auto authorize = [enrollments](const std::string& name) {
    enrollments->check(name, Right::kJoin);
  };
  return {.context = protection.context, .authorize = authorize};
}

}  // namespace gradmill::coordinator
