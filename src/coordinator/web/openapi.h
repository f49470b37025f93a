// The API as OpenAPI 3.1, made of its routes and of the IDL.
#pragma once

#include "coordinator/web/route.h"

namespace gradmill::coordinator::web {

/// Of the routes that have a group.
[[nodiscard]] nlohmann::ordered_json openapi_of(const Routes& routes);

}  // namespace gradmill::coordinator::web
