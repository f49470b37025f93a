// The coordinator's HTTP interface: the web UI, the REST API and the Open Inference Protocol.
#pragma once

#include <memory>

#include "coordinator/adapter/coordinator_handler.h"
#include "coordinator/api/site_options.h"
#include "net/http/connection.h"
#include "net/rpc/tls.h"

namespace gradmill::coordinator::web {

/// Creates the handler. Call it before the coordinator starts, and stop the coordinator before
/// destroying the handler. `tls` is the HTTP server's context, or null.
[[nodiscard]] std::unique_ptr<http::Handler> make_site(const SiteOptions& options,
                                                       std::shared_ptr<const rpc::TlsContext> tls,
                                                       const CoordinatorParts& parts);

}  // namespace gradmill::coordinator::web
