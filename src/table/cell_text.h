// Parses text fields into numbers, missing values and strings.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "table/table.h"

namespace gradmill::table {

/// The signs that a number may have: per cent, dollar, euro, pound, yen and rupee.
inline constexpr auto kNumberSigns =
    std::to_array<std::string_view>({"%", "$", "\u20AC", "\u00A3", "\u00A5", "\u20B9"});

/// Returns the exponent that a suffix of money stands for, such as "e6" for the M of $1.2M, or "".
[[nodiscard]] std::string_view magnitude_exponent(std::string_view suffix);

/// Parses `field` as a number with the decimal separator `decimal`. Accepts thousands separators
/// (1,234.5 and 1,23,456), currency and percent signs ($5 is 5, 12% is 0.12), and a sign after the
/// amount (12.50-). Returns nullopt if the field is not a number, and infinity if it is outside the
/// range of double.
[[nodiscard]] std::optional<double> parse_formatted_number(std::string_view field, char decimal);

/// Returns whether `field` parses as a number with either a decimal point or a decimal comma.
[[nodiscard]] bool is_numeric_field(std::string_view field);

/// Returns whether `field` is empty or a missing-value marker such as NA, NaN, NULL, ? or inf.
[[nodiscard]] bool is_missing_marker(std::string_view field);

/// Returns whether `text` is an informal missing-value marker. This applies only to numeric
/// columns, because "unknown" can be a real category.
[[nodiscard]] bool is_placeholder(std::string_view text);

/// Converts a text field of any format to a cell, whatever the other fields are. A number may have
/// either decimal separator, and is a fraction if it has two readings; see separators.h. Empty
/// fields, missing-value markers (NA, NaN, NULL, ...) and non-finite numbers become missing values.
/// Other text is normalised to NFC and interned in `texts`.
[[nodiscard]] Cell parse_cell(std::string_view field, TextPool& texts);

/// Returns the cell of a class, category or text that was written as `field` and parsed as `cell`.
/// It formats as the trimmed field, unless it is a missing value.
[[nodiscard]] Cell name_cell(Cell cell, std::string_view field, TextPool& texts);

/// Returns the numbers among TextFormat::na_values, also as they are in single precision.
[[nodiscard]] std::vector<double> na_numbers(const TextFormat& format);

/// Makes TextFormat::na_values, if set, the missing-value markers of a parsed column. The default
/// markers become ordinary text. An ambiguous number matches only a marker with the same text.
void apply_na_values(Column& column, const TextFormat& format);

/// Returns a key that is equal for spellings of one value: lower case, with 1 and 0 as true and
/// false.
[[nodiscard]] std::string folded_spelling(std::string_view text);

/// Returns `text` as a field of a CSV file that a user receives. Text that a spreadsheet would take
/// for a formula gets a leading apostrophe; numbers such as -1.5, and a sign alone, do not.
[[nodiscard]] std::string csv_field(const std::string& text, char delimiter = ',');

/// Returns `text` without its leading apostrophe if csv_field() may have added that.
[[nodiscard]] std::string_view unescape_formula(std::string_view text);

/// Quotes `text` as RFC 4180 requires, if it contains the delimiter, a quote or a line break. Only
/// for CSV that gradmill itself parses, such as the rows that become a Parquet file.
[[nodiscard]] std::string exact_csv_field(const std::string& text, char delimiter = ',');

}  // namespace gradmill::table
