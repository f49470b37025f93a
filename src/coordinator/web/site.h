// The coordinator by HTTP: its page, its API, and the standards that other programs speak.
#pragma once

#include <memory>

#include "coordinator/adapter/coordinator_handler.h"
#include "coordinator/web/site_options.h"
#include "http/connection.h"
#include "rpc/tls.h"

namespace gradmill::coordinator::web {

/// Before the coordinator starts, which must have stopped before the site ends. `tls` is that of
/// its server, or null.
[[nodiscard]] std::unique_ptr<http::Handler> make_site(const SiteOptions& options,
                                                       std::shared_ptr<const rpc::TlsContext> tls,
                                                       const CoordinatorParts& parts);

/// Formats an error as problem details (RFC 9457), or as the Open Inference Protocol specifies.
[[nodiscard]] http::Response problem_response(const http::Request& request,
                                              const http::HttpError& error);

}  // namespace gradmill::coordinator::web
