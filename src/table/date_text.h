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
/// tolerated. If all dates are ambiguous, like 03/04/2024, the month is assumed to come first,
/// unless the first number is always 1. A non-empty `given` is the only candidate, with or
/// without a time of day.
[[nodiscard]] std::optional<std::string> detect_date_format(std::span<const std::string_view> texts,
                                                            std::string_view given = {});

/// Returns `format` with the day and the month exchanged, if that order is in use too.
[[nodiscard]] std::optional<std::string> swapped_date_format(std::string format);

/// Returns one of `texts` that has another meaning in the swapped format, if no text rules that
/// format out.
[[nodiscard]] std::optional<std::string_view> find_ambiguous_date(
    std::span<const std::string_view> texts, const std::string& format);

/// Returns whether times in the strptime(3) format state their UTC offset.
[[nodiscard]] bool has_utc_offset(std::string_view format);

/// Formats seconds since the Unix epoch in ISO 8601 notation, with microseconds.
[[nodiscard]] std::string iso_text(double seconds, bool with_offset);

/// Parses `text` with a strptime(3) format. Returns seconds since the Unix epoch (UTC), or since
/// midnight for a time without a date. Returns nullopt if the text does not match.
[[nodiscard]] std::optional<double> parse_date_seconds(std::string_view text,
                                                       std::string_view format);

/// Like parse_date_seconds(), but if `format` describes a date, it also accepts ISO 8601. That
/// notation is unambiguous, so a model can read it whatever the format of its training data.
[[nodiscard]] std::optional<double> parse_date_or_iso(std::string_view text,
                                                      std::string_view format);

/// Returns the format with which parse_date_or_iso() reads `text`, if any.
[[nodiscard]] std::optional<std::string> matching_date_format(std::string_view text,
                                                              std::string_view format);

}  // namespace gradmill::table
