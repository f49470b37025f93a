// Converts table schemas and schema options to and from Thrift.
#pragma once

#include <wire/web_types.h>

#include "table/schema.h"

namespace gradmill::wire {

[[nodiscard]] TableSchema to_wire(const table::Schema& schema);
[[nodiscard]] table::SchemaOptions wishes_from(const ColumnWishes& columns);

}  // namespace gradmill::wire
