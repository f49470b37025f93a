// What a table holds.
#pragma once

#include <iosfwd>

#include <nlohmann/json.hpp>

#include "client/request/request.h"
#include "table/schema.h"

namespace gradmill::client {

/// What a training is about to do with the table, in a few lines, and all that looks wrong.
void write_summary(std::ostream& to, const table::Schema& schema);

void write_schema(std::ostream& to, const table::Schema& schema, Format format);

[[nodiscard]] nlohmann::ordered_json schema_in_json(const table::Schema& schema);

}  // namespace gradmill::client
