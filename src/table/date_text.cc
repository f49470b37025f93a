#include "table/date_text.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cmath>
#include <cstdlib>
#include <ctime>
#include <vector>

#include <fmt/chrono.h>
#include <fmt/core.h>

#include "base/number.h"

namespace gradmill::table {
namespace {

// Each date format is combined with each time suffix. On a tie, the earlier format wins.
constexpr auto kDates = std::to_array<std::string_view>({"%Y-%m-%d",
                                                         "%Y/%m/%d",
                                                         "%d.%m.%Y",
                                                         "%m/%d/%Y",
                                                         "%d/%m/%Y",
                                                         "%d-%m-%Y",
                                                         "%d-%b-%Y",
                                                         "%d %b %Y",
                                                         "%b %d, %Y",
                                                         "%b %d %Y",
                                                         "%m-%d-%Y",
                                                         "%m/%d/%y",
                                                         "%d/%m/%y",
                                                         "%d-%b-%y"});
constexpr auto kTimes = std::to_array<std::string_view>({"",
                                                         " %H:%M:%S",
                                                         " %H:%M",
                                                         "T%H:%M:%S",
                                                         "T%H:%M",
                                                         " %H:%M:%S%z",
                                                         "T%H:%M:%S%z",
                                                         "T%H:%M%z",
                                                         " %I:%M:%S %p",
                                                         " %I:%M %p",
                                                         " %H:%M:%S UTC",
                                                         " %H:%M%z"});

const std::vector<std::string>& formats() {
  static const std::vector<std::string> all = [] {
    std::vector<std::string> made = {
        "%H:%M:%S", "%H:%M", "%I:%M %p", "%Y-%m", "%b %Y", "%Y%m%dT%H%M%S", "%Y%m%dT%H%M%S%z"};
    for (const std::string_view date : kDates) {
      for (const std::string_view time : kTimes) {
        made.emplace_back(date).append(time);
      }
    }
    return made;
  }();
  return all;
}

/// Removes fractional seconds, which strptime() cannot parse, from `text` and returns them.
double cut_fraction(std::string& text) {
  const std::size_t point = text.rfind('.');
  const std::size_t colon = text.rfind(':', point);
  constexpr std::size_t kSeconds = 3;  // ":59"
  if (point == std::string::npos || colon == std::string::npos || point - colon != kSeconds) {
    return 0;
  }
  std::size_t end = point + 1;
  while (end < text.size() && is_digit(text[end])) {
    ++end;
  }
  const double fraction = parse_real<double>("0" + text.substr(point, end - point)).value_or(0);
  text.erase(point, end - point);
  return fraction;
}

std::optional<std::string> best_format(std::span<const std::string> candidates,
                                       std::span<const std::string_view> texts) {
  constexpr std::size_t kLongest = 40;
  constexpr std::size_t kMaxMismatches = 16;  // Bounds the work per format on non-date columns.
  std::size_t too_many = 1 + std::min((texts.size() + 10) / 20, kMaxMismatches);
  std::optional<std::string> best;
  for (const std::string& format : candidates) {
    std::size_t mismatches = 0;
    for (std::size_t n = 0; n < texts.size() && mismatches < too_many; ++n) {
      const bool may_be = texts[n].size() <= kLongest && std::ranges::any_of(texts[n], is_digit);
      mismatches += may_be && parse_date_seconds(texts[n], format) ? 0U : 1U;
    }
    if (mismatches < too_many && !texts.empty()) {
      best = format;
      too_many = mismatches;
    }
  }
  return best;
}

}  // namespace

bool is_basic_date(double number) {
  if (number < 1900'00'00 || number >= 2100'00'00 || number != std::floor(number)) {
    return false;
  }
  const auto digits = static_cast<int>(number);
  return (std::chrono::year(digits / 10'000) / (digits / 100 % 100) / (digits % 100)).ok();
}

std::optional<double> parse_date_seconds(std::string_view text, std::string_view format) {
  constexpr int kFirstYear = 1000;  // Keeps version numbers such as 1.2.3 from parsing as dates.
  std::string spelled(text);
  const double fraction = cut_fraction(spelled);
  std::tm parts{};
  parts.tm_mday = 1;
  parts.tm_year = 70;
  const char* const end = ::strptime(spelled.c_str(), std::string(format).c_str(), &parts);
  if (end == nullptr || *end != '\0' || parts.tm_year + 1900 < kFirstYear) {
    return std::nullopt;
  }
  const long offset = parts.tm_gmtoff;  // timegm() sets it to 0.
  return static_cast<double>(::timegm(&parts) - offset) + fraction;
}

std::optional<std::string> matching_date_format(std::string_view text, std::string_view format) {
  const bool has_year = format.find_first_of("Yy") != std::string_view::npos;
  std::string candidate(format);
  for (std::size_t n = 0; !parse_date_seconds(text, candidate); ++n) {
    if (!has_year || n == kTimes.size()) {
      return std::nullopt;
    }
    candidate.assign("%Y-%m-%d").append(kTimes[n]);
  }
  return candidate;
}

std::optional<double> parse_date_or_iso(std::string_view text, std::string_view format) {
  if (const std::optional<double> seconds = parse_date_seconds(text, format)) {
    return seconds;
  }
  const std::optional<std::string> iso = matching_date_format(text, format);
  return iso ? parse_date_seconds(text, *iso) : std::nullopt;
}

std::optional<std::string> detect_date_format(std::span<const std::string_view> texts,
                                              std::string_view given) {
  if (!given.empty()) {
    std::vector<std::string> candidates;
    for (const std::string_view time : kTimes) {
      candidates.emplace_back(given).append(time);
    }
    return best_format(candidates, texts);
  }
  std::optional<std::string> format = best_format(formats(), texts);
  if (!format || !format->starts_with("%m") || !find_ambiguous_date(texts, *format)) {
    return format;
  }
  // The first day of each month is likelier than the first days of each January.
  const auto is_first = [&](std::string_view text) {
    return text.starts_with("01") || (text.starts_with('1') && text.find_first_of("/-") == 1) ||
           !parse_date_seconds(text, *format);
  };
  return std::ranges::all_of(texts, is_first) ? swapped_date_format(*format) : format;
}

std::optional<std::string> swapped_date_format(std::string format) {
  for (const std::string_view start : {"%m/%d", "%d/%m", "%m-%d", "%d-%m"}) {
    if (format.starts_with(start)) {
      std::swap(format[1], format[4]);
      return format;
    }
  }
  return std::nullopt;
}

std::optional<std::string_view> find_ambiguous_date(std::span<const std::string_view> texts,
                                                    const std::string& format) {
  const std::optional<std::string> swapped = swapped_date_format(format);
  std::optional<std::string_view> example;
  for (std::size_t n = 0; swapped && n < texts.size(); ++n) {
    const std::optional<double> seconds = parse_date_seconds(texts[n], format);
    const std::optional<double> other = parse_date_seconds(texts[n], *swapped);
    if (seconds && !other) {
      return std::nullopt;
    }
    if (!example && seconds != other) {
      example = texts[n];
    }
  }
  return example;
}

bool has_utc_offset(std::string_view format) {
  return format.contains("%z") || format.ends_with("UTC");
}

std::string iso_text(double seconds, bool with_offset) {
  const double whole = std::floor(seconds);
  return fmt::format("{:%Y-%m-%d %H:%M:%S}.{:06}{}",
                     fmt::gmtime(static_cast<std::time_t>(whole)),
                     std::min(std::lround((seconds - whole) * 1e6), 999'999L),
                     with_offset ? "Z" : "");
}

}  // namespace gradmill::table
