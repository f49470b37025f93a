// Converts table schemas and schema options to and from Thrift.
#pragma once

#include <wire/web_types.h>

#include "table/profile/schema.h"

namespace gradmill::wire {

[[nodiscard]] TableSchema to_wire(const table::Schema& schema);

}  // namespace gradmill::wire
