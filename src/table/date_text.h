// Detects and parses date and time formats.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace gradmill::table {

/// The ISO 8601 basic format, as in 20220917. The table reader parses such dates as numbers.
inline constexpr std::string_view kBasicDateFormat = "%Y%m%d";

/// A date, a time of day, or both.
struct DateTime {
  /// The time as written, in seconds since the start of 1970, or since midnight without a date.
  double local = 0;
  std::optional<long> offset{};  ///< The seconds ahead of UTC, if the text states them.

  /// Returns seconds since the Unix epoch. A time without an offset counts as UTC.
  [[nodiscard]] double instant() const { return local - static_cast<double>(offset.value_or(0)); }
};

/// Returns whether `number` spells a date from 1900 to 2099 in kBasicDateFormat.
[[nodiscard]] bool is_basic_date(double number);

/// Returns whether the strptime(3) `format` has a year, and not only a time of day.
[[nodiscard]] bool has_year(std::string_view format);

/// Returns the strptime(3) format that matches the most of the distinct strings `texts`, or nullopt
/// if no format matches nearly all of them. A few mismatches, such as 0000-00-00 or "unknown", are
/// tolerated. The order of day and month is arbitrary if find_ambiguous_date() finds a text. A
/// non-empty `given` is the only candidate, with or without a time of day.
[[nodiscard]] std::optional<std::string> detect_date_format(std::span<const std::string_view> texts,
                                                            std::string_view given = {});

/// Returns `format` without the time of day that may follow its date.
[[nodiscard]] std::string_view date_part(std::string_view format);

/// Returns `format` with the day and the month exchanged, if that order is in use too.
[[nodiscard]] std::optional<std::string> swapped_date_format(std::string format);

/// Returns one of `texts` that has another meaning in the swapped format, if nothing rules that
/// format out: neither a text, nor the first days of several months in several years.
[[nodiscard]] std::optional<std::string_view> find_ambiguous_date(
    std::span<const std::string_view> texts, const std::string& format);

/// Returns the format that reads `texts` such as 23/01/31 with the year first, if `format` has a
/// two-digit year last, and the other reading is possible and spans far fewer years.
[[nodiscard]] std::optional<std::string> find_year_first_format(
    std::span<const std::string_view> texts, std::string_view format);

/// Returns whether one of `texts` has `format`, but cannot have its day and month exchanged.
[[nodiscard]] bool proves_date_order(std::span<const std::string_view> texts,
                                     const std::string& format);

/// Returns whether times in the strptime(3) format state their UTC offset.
[[nodiscard]] bool has_utc_offset(std::string_view format);

/// Formats a time in ISO 8601 notation, without the parts that are zero, apart from an offset.
[[nodiscard]] std::string iso_text(const DateTime& time);

/// Parses `text` with a strptime(3) format, in which %G and %V are ISO weeks. The time of day may
/// be absent or in any usual notation. Returns nullopt if the text does not match, or no such day
/// exists.
[[nodiscard]] std::optional<DateTime> parse_date_as(std::string_view text, std::string_view format);

/// Like parse_date_as(), but if `format` has a year, it also accepts the notations that have only
/// one reading, such as ISO 8601 and months by name.
[[nodiscard]] std::optional<DateTime> parse_date(std::string_view text, std::string_view format);

}  // namespace gradmill::table
