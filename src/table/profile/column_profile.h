// Gives one column its type.
#pragma once

#include <optional>

#include "table/profile/schema.h"

namespace gradmill::table {

/// What the user's options say about a column.
enum class ColumnRole {
  kFeature,
  kLabel,
  kGroup,
  kMeasurement,  ///< A regression target, a time or a weight: its numbers are never codes.
};

struct ColumnProfile {
  ColumnSummary summary;
  ValueStats stats;
  bool has_codes = false;  ///< Whether the column's numbers are names rather than quantities.
  Diagnostics notes;
  Diagnostics warnings;
};

/// Infers the type of `column`, unless `type` is set, and converts its cells to that type. A
/// label's numbers stay numbers unless they are codes, because the task is not yet known. Throws
/// Error(kInvalidInput) if `type` is kNumber and most values are not numbers. `decimal` is the
/// decimal separator of the table.
[[nodiscard]] ColumnProfile profile_column(Column& column,
                                           ColumnRole role,
                                           std::optional<ColumnType> type,
                                           const SchemaOptions& options,
                                           char decimal);

}  // namespace gradmill::table
