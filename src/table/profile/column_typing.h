// Decides what the text of a column means: codes, quantities or dates.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "base/diagnostic.h"
#include "base/error.h"
#include "table/profile/quantity.h"
#include "table/profile/value_counts.h"

namespace gradmill::table {

/// Returns the texts in which each number of `column` is written.
[[nodiscard]] std::map<double, std::set<std::string>> number_spellings(const Column& column);

/// Two texts of a column that would merge if it were numeric.
struct MergedCodes {
  std::string first;
  std::string second;
  bool are_codes = false;  ///< Whether the column looks like codes rather than measurements.
};

/// Finds texts such as 3.1 and 3.10, 007 and 7, or 19-digit IDs that round to one double.
/// 1 and 1.0 do not count, because programs write one value in both ways.
[[nodiscard]] std::optional<MergedCodes> find_merged_codes(const Column& column,
                                                           const ValueCounts& counts);

/// Returns whether `column` has integers with leading zeros or too long for a double, or versions
/// such as 3.9 and 3.10.
[[nodiscard]] bool has_code_spellings(const Column& column, const ValueCounts& counts);

/// Returns whether the final dashes of a few integers mark levels, and are no minus signs: all have
/// one, as in 10- and 20-, or others have a plus, as in 65- and 65+.
[[nodiscard]] bool has_dashed_levels(const Column& column, const ValueCounts& counts);

/// Returns the unit that nearly all strings of `column` have, if they are quantities. Appends a
/// warning instead if they have several units.
[[nodiscard]] std::optional<std::string> find_unit(const Column& column,
                                                   const ValueCounts& counts,
                                                   Diagnostics& warnings);

/// Returns the currency and percent signs of the numbers in `column`.
[[nodiscard]] std::set<std::string> number_signs(const Column& column);

/// Returns a string of `column` if most of its distinct values are fractions, or are so apart from
/// a few characters around them, as <0.1 and 12.5* are.
[[nodiscard]] std::optional<std::string> find_unread_number(const Column& column,
                                                            const ValueCounts& counts);

/// Returns the format in which `column` has dates: `given`, possibly followed by a time of day.
[[nodiscard]] std::optional<std::string> match_date_format(const Column& column,
                                                           const std::string& given);

/// Returns the error for a date format that matches no column.
[[nodiscard]] Error unused_date_format(const std::string& given);

}  // namespace gradmill::table
