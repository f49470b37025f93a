#include "coordinator/protection.h"

namespace gradmill::coordinator {

Protection protection_of(const ServeRequest& request) {
  if (!request.tls) {
    return {};
  }
  const std::vector<std::string>& nodes = request.tls_nodes;
  Protection protection;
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

}  // namespace gradmill::coordinator
