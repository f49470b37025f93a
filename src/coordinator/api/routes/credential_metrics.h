// Prometheus metrics about expiring and missing credentials.
#pragma once

#include <string>

#include "coordinator/api/route.h"

namespace gradmill::coordinator::web {

/// Returns the next expiry of each kind of credential and the anonymous refusals, in text format
/// 0.0.4. It names no credential, because viewers may read it. Thread-safe.
[[nodiscard]] std::string credential_metrics(Backend& backend);

}  // namespace gradmill::coordinator::web
