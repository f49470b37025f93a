// Matches a table to the columns of an earlier model; see SchemaOptions::expected_features.
#pragma once

#include "table/profile/schema.h"

namespace gradmill::table {

/// Returns `options` with the ignored columns and the types that keep the expected features.
[[nodiscard]] SchemaOptions with_expected_columns(const Table& table, SchemaOptions options);

/// Adds a warning for each expected feature that is absent, unused or of another type, and a note
/// on the new columns.
void report_changed_columns(const SchemaOptions& options, Schema& schema);

}  // namespace gradmill::table
