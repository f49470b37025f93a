// Parses text fields into numbers, missing values and strings.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "table/table.h"

namespace gradmill::table {

/// Parses `field` as a number with the decimal separator `decimal`. Accepts thousands separators
/// (1,234.5) and ignores currency and percent signs ($5 is 5, 12% is 12). Returns nullopt if the
/// field is not a number, and infinity if it is outside the range of double.
[[nodiscard]] std::optional<double> parse_formatted_number(std::string_view field, char decimal);

/// Returns whether `field` parses as a number with either a decimal point or a decimal comma.
[[nodiscard]] bool is_numeric_field(std::string_view field);

/// Returns whether `field` is empty or a missing-value marker such as NA, NaN, NULL, ? or inf.
[[nodiscard]] bool is_missing_marker(std::string_view field);

/// Converts a text field to a cell. Empty fields, missing-value markers (NA, NaN, NULL, ...) and
/// non-finite numbers become missing values. Other non-numeric text is interned in `texts`.
/// If `uses_default_markers` is false, the markers are ordinary text.
[[nodiscard]] Cell parse_cell(std::string_view field,
                              char decimal,
                              TextPool& texts,
                              bool uses_default_markers = true);

/// Returns the cells that stand for TextFormat::na_values in a column with the strings `texts`.
[[nodiscard]] std::vector<Cell> na_cells(const TextFormat& format, TextPool& texts);

/// Replaces the cells that match TextFormat::na_values with missing values.
void apply_na_values(Table& table, const TextFormat& format);

/// Returns a key that is equal for spellings of one value: lower case, with 1 and 0 as true and
/// false.
[[nodiscard]] std::string folded_spelling(std::string_view text);

/// Sanitises an untrusted label or name to prevent CSV injection. The result is a single line
/// without control characters, prefixed with an apostrophe if a spreadsheet could run it as a
/// formula.
[[nodiscard]] std::string escape_for_spreadsheet(std::string_view text);

/// Quotes `text` as RFC 4180 requires, if it contains the delimiter, a quote or a line break.
[[nodiscard]] std::string csv_field(const std::string& text, char delimiter = ',');

}  // namespace gradmill::table
