// Formatting the inferred schema of a table.
#pragma once

#include <iosfwd>

#include <nlohmann/json.hpp>

#include "client/report/console.h"
#include "client/request/request.h"
#include "table/profile/schema.h"

namespace gradmill::client {

/// Prints the short summary shown before training: row count, feature types, label and warnings.
void write_summary(std::ostream& to, const table::Schema& schema);

/// Prints the output of `describe`: each column's type and statistics, then notes and warnings.
void write_schema(std::ostream& to, const table::Schema& schema, Format format);

/// Converts a table's schema to the JSON object that `describe --format json` prints.
[[nodiscard]] nlohmann::ordered_json schema_to_json(const table::Schema& schema);

/// Makes the notes and warnings of `schema` name stored files instead of their temporary copies.
void label_paths(table::Schema& schema, const Console& console);

}  // namespace gradmill::client
