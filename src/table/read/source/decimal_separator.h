// Detects a file's decimal separator (point or comma) by majority vote over a sample of its rows.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "table/read/source/dialect.h"
#include "table/table.h"

namespace gradmill::table {

/// The evidence that one field provides about the decimal separator. 1.234 and 1,234 are ambiguous
/// because the point or comma could also be a thousands separator.
enum class Vote : std::uint8_t {
  kInteger,
  kPoint,
  kAmbiguousPoint,
  kComma,
  kAmbiguousComma,
  kText,
  kMissing
};

/// Classifies a field by the decimal separators with which it parses as a number.
[[nodiscard]] Vote vote_of(std::string_view field);

/// Returns whether `field` is a number such as 1.234 or 1,234, which has two readings.
[[nodiscard]] bool is_ambiguous(std::string_view field);

struct DetectedDecimal {
  std::optional<char> separator{};  ///< Unset if no number has a point or a comma.
  std::string warning{};            ///< Describes the choice if it is a guess; empty otherwise.
  /// Whether each column is mostly numeric. Others do not vote: "1,2" in a text is not a decimal.
  std::vector<bool> is_numeric{};
};

/// Detects the decimal separator of `rows`, which were split at `delimiter`. If all numbers are
/// ambiguous, 1.234 is a fraction, and 1,234 is a fraction only between semicolons.
/// TextFormat::prefers_decimal_comma selects the comma instead, except for 1.234 between commas.
[[nodiscard]] DetectedDecimal detect_decimal_separator(std::span<const Fields> rows,
                                                       char delimiter,
                                                       const ReadOptions& options);

/// Gives the point one meaning in each column of a table that was parsed with decimal commas.
/// Beside 2.12, 2.125 is a fraction too; beside 1.234,5, 2.12 is not a number. Adds a note about
/// `file` if a value changes, or if `is_doubtful` and nothing confirms that points separate
/// thousands.
void settle_points(Table& table, const std::string& file, bool is_doubtful);

/// Returns whether a column that was parsed with decimal commas has decimal points instead.
[[nodiscard]] bool has_decimal_points(const Column& column);

/// Rereads numbers such as 2.125 as fractions if `decimal` was taken for their thousands separator,
/// unless other numbers in `column` confirm that reading. Returns whether a value has changed.
bool reread_as_fractions(Column& column, char decimal);

}  // namespace gradmill::table
