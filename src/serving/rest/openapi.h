// Generates the OpenAPI 3.1 document from the routes and the IDL.
#pragma once

#include "serving/rest/route.h"

namespace gradmill::rest {

/// Describes the routes that have a group.
[[nodiscard]] nlohmann::ordered_json openapi_of(const Operations& routes);

}  // namespace gradmill::rest
