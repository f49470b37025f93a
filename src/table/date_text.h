// Detects and parses date and time formats.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace gradmill::table {

/// The ISO 8601 basic format, as in 20220917. The table reader parses such dates as numbers.
inline constexpr std::string_view kBasicDateFormat = "%Y%m%d";

/// Returns whether `number` spells a date from 1900 to 2099 in kBasicDateFormat.
[[nodiscard]] bool is_basic_date(double number);

/// Returns the strptime(3) format that matches the most of the distinct strings `texts`, or nullopt
/// if no format matches nearly all of them. A few mismatches, such as 0000-00-00 or "unknown", are
/// tolerated. If all dates are ambiguous, like 03/04/2024, the month is assumed to come first.
[[nodiscard]] std::optional<std::string_view> detect_date_format(
    std::span<const std::string_view> texts);

/// Parses `text` with a strptime(3) format. Returns seconds since the Unix epoch (UTC), or since
/// midnight for a time without a date. Returns nullopt if the text does not match.
[[nodiscard]] std::optional<double> parse_date_seconds(std::string_view text,
                                                       std::string_view format);

/// Like parse_date_seconds(), but if `format` describes a date, it also accepts ISO 8601. That
/// notation is unambiguous, so a model can read it whatever the format of its training data.
[[nodiscard]] std::optional<double> parse_date_or_iso(std::string_view text,
                                                      std::string_view format);

}  // namespace gradmill::table
