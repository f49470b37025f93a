// Generates the OpenAPI 3.1 document from the routes and the IDL.
#pragma once

#include "coordinator/api/route.h"

namespace gradmill::coordinator::web {

/// Describes the routes that have a group.
[[nodiscard]] nlohmann::ordered_json openapi_of(const Routes& routes);

}  // namespace gradmill::coordinator::web
