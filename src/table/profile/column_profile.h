// Gives one column its type.
#pragma once

#include <optional>

#include "table/profile/schema.h"
#include "table/profile/separator_choice.h"

namespace gradmill::table {

/// What the user's options say about a column.
enum class ColumnRole {
  kFeature,
  kLabel,
  kGroup,
  kMeasurement,  ///< A regression target, a time or a weight: its numbers are never codes.
};

/// What the whole table says about the numbers of a column.
struct ColumnNotation {
  const SeparatorChoice& choice;
  char decimal;                     ///< That of the table.
  std::span<const double> missing;  ///< See na_numbers().
};

struct ColumnProfile {
  ColumnSummary summary;
  ValueStats stats;
  bool has_codes = false;  ///< Whether the column's numbers are names rather than quantities.
  Diagnostics notes;
  Diagnostics warnings;
  std::optional<Diagnostic> ambiguity;  ///< The error to throw unless the column is ignored.
};

/// Infers the type of `column`, unless `type` is set, and converts its cells to that type. A
/// label's numbers stay numbers unless they are codes, because the task is not yet known. Throws
/// Error(kInvalidInput) if `type` is kNumber and most values are not numbers.
[[nodiscard]] ColumnProfile profile_column(Column& column,
                                           ColumnRole role,
                                           std::optional<ColumnType> type,
                                           const SchemaOptions& options,
                                           const ColumnNotation& notation);

}  // namespace gradmill::table
