// Converts table schemas and schema options to and from Thrift.
#pragma once

#include <wire/web_types.h>

#include "table/profile/schema.h"

namespace gradmill::wire {

[[nodiscard]] TableSchema to_wire(const table::Schema& schema);
[[nodiscard]] table::SchemaOptions schema_options_from(const ColumnOptions& columns);

}  // namespace gradmill::wire
