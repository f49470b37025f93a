#include "table/date_text.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cmath>
#include <cstdlib>
#include <ctime>
#include <set>
#include <utility>
#include <vector>

#include <fmt/chrono.h>
#include <fmt/core.h>

#include "base/number.h"

namespace gradmill::table {
namespace {

/// The notations that have only one reading.
constexpr auto kPlainDates = std::to_array<std::string_view>({"%Y-%m-%d",
                                                              "%Y/%m/%d",
                                                              "%Y.%m.%d",
                                                              "%d.%m.%Y",
                                                              "%d-%b-%Y",
                                                              "%d %b %Y",
                                                              "%d %b, %Y",
                                                              "%d/%b/%Y",
                                                              "%d%b%Y",
                                                              "%b %d, %Y",
                                                              "%b %d %Y",
                                                              "%b-%d-%Y",
                                                              "%Y-%b-%d",
                                                              "%Y-%m",
                                                              "%Y/%m",
                                                              "%m/%Y",
                                                              "%b %Y",
                                                              "%b-%Y",
                                                              "%b/%Y",
                                                              "%Y-%b",
                                                              "%Y %b",
                                                              "%G-W%V",
                                                              "%GW%V",
                                                              "%G-W%V-%u",
                                                              "%GW%V%u",
                                                              "%Y%m%dT%H%M%S",
                                                              "%Y%m%dT%H%M%S%z",
                                                              "%b %d %H:%M:%S %Y",
                                                              "%b %d %H:%M:%S %z %Y"});
constexpr std::string_view kDottedDate = "%d.%m.%y";
/// The others. On a tie, the earlier format wins. The empty one has only a time of day.
constexpr auto kOtherDates = std::to_array<std::string_view>({"%m/%d/%Y",
                                                              "%d/%m/%Y",
                                                              "%d-%m-%Y",
                                                              "%m-%d-%Y",
                                                              "%m/%d/%y",
                                                              "%d/%m/%y",
                                                              kDottedDate,
                                                              "%d-%b-%y",
                                                              "%d %b %y",
                                                              "%b-%y",
                                                              ""});
/// The endings of a format that parse_date_as() lets vary. They only describe a column to users.
constexpr auto kTimes = std::to_array<std::string_view>({" %H:%M:%S",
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
constexpr std::size_t kLongestDate = 48;
constexpr double kDayInSeconds = 86'400;

bool is_letter(char byte) { return (byte | 0x20) >= 'a' && (byte | 0x20) <= 'z'; }

/// Removes fractional seconds, which strptime() cannot parse, from `text` and returns them.
double cut_fraction(std::string& text) {
  const std::size_t point = text.contains('.') || text.contains(',') ? text.find_last_of(".,") : 0;
  const std::size_t colon = text.rfind(':', point);
  constexpr std::size_t kSeconds = 3;  // ":59"
  if (colon == std::string::npos || point - colon != kSeconds) {
    return 0;
  }
  std::size_t end = point + 1;
  while (end < text.size() && is_digit(text[end])) {
    ++end;
  }
  const double fraction =
      parse_real<double>("0." + text.substr(point + 1, end - point - 1)).value_or(0);
  text.erase(point, end - point);
  return fraction;
}

/// Rewrites "Monday, Sept. 2nd 2024" as "Sep 2 2024", which strptime() understands.
std::string plain_month_date(const std::string& text) {
  std::tm unused{};
  const char* const after_weekday = ::strptime(text.c_str(), "%a", &unused);
  std::string_view rest = after_weekday == nullptr ? text.c_str() : after_weekday;
  rest.remove_prefix(std::min(rest.size(), rest.find_first_not_of("., ")));
  std::string plain;
  while (!rest.empty()) {
    const auto letters =
        static_cast<std::size_t>(std::ranges::find_if_not(rest, is_letter) - rest.begin());
    const std::string_view word = rest.substr(0, std::max<std::size_t>(1, letters));
    rest.remove_prefix(word.size());
    const bool is_ordinal = !plain.empty() && is_digit(plain.back()) &&
                            (word == "st" || word == "nd" || word == "rd" || word == "th");
    plain += is_ordinal ? "" : word == "Sept" || word == "SEPT" || word == "sept" ? "Sep" : word;
    rest.remove_prefix(letters >= 3 && rest.starts_with('.') ? 1 : 0);
  }
  return plain;
}

/// Parses the start of a text, one strptime(3) format after another.
class DateScanner {
 public:
  explicit DateScanner(const std::string& text) : at_(text.c_str()) {
    parts_.tm_mday = 1;
    parts_.tm_year = 70;
  }

  /// Consumes `format` if it matches, and otherwise changes nothing.
  bool take(const char* format) {
    std::tm parts = parts_;
    const char* const end = ::strptime(at_, format, &parts);
    if (end != nullptr) {
      parts_ = parts;
      at_ = end;
    }
    return end != nullptr;
  }

  bool take_date(std::string format) {
    has_offset_ = has_utc_offset(format);
    const std::size_t week = format.find("%V");
    if (week == std::string::npos) {
      return take(format.c_str());
    }
    format[week + 1] = 'S';  // strptime() ignores ISO weeks and their years.
    std::ranges::replace(format, 'G', 'Y');
    parts_.tm_wday = 1;
    if (!take(format.c_str())) {
      return false;
    }
    using namespace std::chrono;
    const year iso_year(parts_.tm_year + 1900);
    const sys_days thursday =
        sys_days(iso_year / January / Thursday[1]) + weeks(std::exchange(parts_.tm_sec, 0) - 1);
    const year_month_day date(thursday + days((parts_.tm_wday + 6) % 7 - 3));
    parts_.tm_year = static_cast<int>(date.year()) - 1900;
    parts_.tm_mon = static_cast<int>(static_cast<unsigned>(date.month())) - 1;
    parts_.tm_mday = static_cast<int>(static_cast<unsigned>(date.day()));
    return year_month_day(thursday).year() == iso_year;
  }

  /// Consumes a time such as "T09:30:15+02:00", " 9:30 pm" or ", 24:00 CET".
  bool take_time(bool follows_date) {
    if (follows_date && *at_ != ' ' && !take("T") && !take(", ") && !take(":")) {
      return false;
    }
    if (std::string_view(at_).contains("24:00") && (take(" 24:00:00") || take(" 24:00"))) {
      parts_.tm_hour = 24;
    } else if (!take("%H:%M:%S") && !take("%H:%M")) {
      return false;
    }
    if (is_at_end()) {  // The usual case needs no further calls.
      has_offset_ = false;
      return true;
    }
    take("\u202F");
    if (const bool is_morning = take(" AM") || take(" am") || take(" a.m.");
        is_morning || take(" PM") || take(" pm") || take(" p.m.")) {
      if (parts_.tm_hour > 12) {
        return false;
      }
      parts_.tm_hour = parts_.tm_hour % 12 + (is_morning ? 0 : 12);
    }
    has_offset_ = take(" UTC") || take(" GMT");
    if (const std::string_view hours = at_; has_offset_ && hours.size() == 2) {  // As in GMT+1.
      parts_.tm_gmtoff = 3600L * (hours[1] - '0') * (hours[0] == '-' ? -1 : 1);
      at_ += (hours[0] == '+' || hours[0] == '-') && is_digit(hours[1]) ? 2 : 0;
    } else if (take("%z")) {
      has_offset_ = true;
      take(" UTC");
    }
    if (const std::string_view zone = at_;  // An abbreviation has no certain offset.
        follows_date && (zone.starts_with('[') ? zone.ends_with(']') : is_zone_name(zone))) {
      at_ += zone.size();
    }
    return true;
  }

  [[nodiscard]] bool is_at_end() const { return *at_ == '\0'; }

  [[nodiscard]] std::optional<DateTime> result(double fraction) const {
    constexpr int kFirstYear = 1000;  // Keeps version numbers such as 1.2.3 from parsing as dates.
    const auto date =
        std::chrono::year(parts_.tm_year + 1900) / (parts_.tm_mon + 1) / parts_.tm_mday;
    if (!is_at_end() || !date.ok() || parts_.tm_year + 1900 < kFirstYear) {
      return std::nullopt;
    }
    const auto days = static_cast<double>(std::chrono::sys_days(date).time_since_epoch().count());
    const int seconds = (parts_.tm_hour * 60 + parts_.tm_min) * 60 + parts_.tm_sec;
    return DateTime{days * kDayInSeconds + seconds + fraction,
                    has_offset_ ? std::optional(parts_.tm_gmtoff) : std::nullopt};
  }

 private:
  static bool is_zone_name(std::string_view text) {
    return text.size() >= 4 && text.size() <= 5 && text.starts_with(' ') && text.ends_with('T') &&
           std::ranges::all_of(text.substr(1), is_letter);
  }

  const char* at_;
  std::tm parts_{};
  bool has_offset_ = false;
};

/// Parses a text without fractional seconds. `date` is a date_part().
std::optional<DateTime> scan_date(const std::string& text, std::string_view date, double fraction) {
  DateScanner scanner(text);
  if (!scanner.take_date(std::string(date))) {
    return std::nullopt;
  }
  const bool needs_time = date.empty() || (!scanner.is_at_end() && !date.contains("%M"));
  return !needs_time || scanner.take_time(!date.empty()) ? scanner.result(fraction) : std::nullopt;
}

std::optional<std::string_view> best_format(std::span<const std::string_view> candidates,
                                            std::span<const std::string_view> texts) {
  constexpr std::size_t kMaxMismatches = 16;  // Bounds the work per format on non-date columns.
  std::size_t too_many = 1 + std::min((texts.size() + 10) / 20, kMaxMismatches);
  std::optional<std::string_view> best;
  for (const std::string_view format : candidates) {
    std::size_t mismatches = 0;
    for (std::size_t n = 0; n < texts.size() && mismatches < too_many; ++n) {
      const bool may_be = texts[n].size() < kLongestDate && std::ranges::any_of(texts[n], is_digit);
      mismatches += may_be && parse_date_as(texts[n], format) ? 0U : 1U;
    }
    if (mismatches < too_many && !texts.empty()) {
      best = format;
      too_many = mismatches;
    }
  }
  return best;
}

/// Returns whether `texts` are padded like 05.11.24. Versions such as 1.2.24 and 10.11.12 are not.
bool are_zero_padded(std::span<const std::string_view> texts) {
  const auto is_short = [](std::string_view text) { return text.size() < kDottedDate.size(); };
  const auto has_zero = [&](std::string_view text) {
    return !is_short(text) && (text[0] == '0' || text[3] == '0');
  };
  return std::ranges::any_of(texts, has_zero) &&
         20 * std::ranges::count_if(texts, is_short) <= std::ssize(texts) + 10;
}

/// Appends to `date` the notation of the first time of day in `texts`, if there is one.
std::string with_time_of(std::span<const std::string_view> texts, std::string_view date) {
  const auto timed = std::ranges::find_if(texts, [&](std::string_view text) {
    return text.contains(':') && parse_date_as(text, date);
  });
  if (date.contains("%M") || timed == texts.end()) {
    return std::string(date);
  }
  const auto joined = [&](std::string_view time) {
    return std::string(date).append(time.substr(date.empty() ? 1 : 0));
  };
  std::string text(*timed);
  cut_fraction(text);
  for (const std::string_view time : kTimes) {
    if (DateScanner scanner(text); scanner.take(joined(time).c_str()) && scanner.is_at_end()) {
      return joined(time);
    }
  }
  return joined(parse_date_as(text, date).value().offset ? " %H:%M:%S%z" : " %H:%M:%S");
}

std::chrono::year_month_day day_of(const DateTime& time) {
  return std::chrono::sys_days(
      std::chrono::days(static_cast<long>(std::floor(time.local / kDayInSeconds))));
}

/// Returns whether the `texts` are first days of months in several years. In the swapped format,
/// they would be the first days of each January, and nothing else.
bool are_month_starts(std::span<const std::string_view> texts, std::string_view format) {
  std::set<std::chrono::year> years;
  std::set<std::chrono::month> months;
  for (const std::string_view text : texts) {
    if (const std::optional<DateTime> time = parse_date_as(text, format)) {
      const std::chrono::year_month_day date = day_of(*time);
      if (date.day() != std::chrono::day(1)) {
        return false;
      }
      years.insert(date.year());
      months.insert(date.month());
    }
  }
  return years.size() > 1 && months.size() > 2;
}

}  // namespace

bool is_basic_date(double number) {
  if (number < 1900'00'00 || number >= 2100'00'00 || number != std::floor(number)) {
    return false;
  }
  const auto digits = static_cast<int>(number);
  return (std::chrono::year(digits / 10'000) / (digits / 100 % 100) / (digits % 100)).ok();
}

bool has_year(std::string_view format) {
  return format.find_first_of("YyGF") != std::string_view::npos;
}

std::string_view date_part(std::string_view format) {
  for (const std::string_view time : kTimes) {
    if (format.ends_with(time) || format == time.substr(1)) {
      return format.substr(0, format.size() - std::min(format.size(), time.size()));
    }
  }
  return format;
}

std::optional<DateTime> parse_date_as(std::string_view text, std::string_view format) {
  std::string spelled(text);
  const double fraction = cut_fraction(spelled);
  const std::string_view date = date_part(format);
  std::optional<DateTime> time = scan_date(spelled, date, fraction);
  if (!time && (date.contains("%b") || date.contains("%B"))) {
    time = scan_date(plain_month_date(spelled), date, fraction);
  }
  return time || date == format ? time : scan_date(spelled, format, fraction);
}

std::optional<DateTime> parse_date(std::string_view text, std::string_view format) {
  std::optional<DateTime> time = parse_date_as(text, format);
  if (time || !has_year(format) || text.size() >= kLongestDate ||
      std::ranges::count_if(text, is_digit) < 4) {
    return time;
  }
  for (const std::string_view plain : kPlainDates) {
    if (!time && !(plain.starts_with("%d.") && format.starts_with("%m."))) {
      time = parse_date_as(text, plain);
    }
  }
  return time;
}

std::optional<std::string> detect_date_format(std::span<const std::string_view> texts,
                                              std::string_view given) {
  std::vector<std::string_view> candidates = {given};
  if (given.empty()) {
    candidates.assign_range(kPlainDates);
    candidates.append_range(kOtherDates);
    if (!are_zero_padded(texts)) {
      std::erase(candidates, kDottedDate);
    }
  }
  const std::optional<std::string_view> date = best_format(candidates, texts);
  if (!date) {
    return std::nullopt;
  }
  const std::string format = with_time_of(texts, *date);
  const std::optional<std::string> swapped = swapped_date_format(format);
  return given.empty() && swapped && find_ambiguous_date(texts, format) &&
                 are_month_starts(texts, *swapped)
             ? swapped
             : format;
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

bool proves_date_order(std::span<const std::string_view> texts, const std::string& format) {
  const std::optional<std::string> swapped = swapped_date_format(format);
  return !swapped || std::ranges::any_of(texts, [&](std::string_view text) {
    return parse_date_as(text, format) && !parse_date_as(text, *swapped);
  });
}

std::optional<std::string_view> find_ambiguous_date(std::span<const std::string_view> texts,
                                                    const std::string& format) {
  if (proves_date_order(texts, format) || are_month_starts(texts, format)) {
    return std::nullopt;
  }
  const std::string swapped = swapped_date_format(format).value();
  const auto example = std::ranges::find_if(texts, [&](std::string_view text) {
    const std::optional<DateTime> time = parse_date_as(text, format);
    return time && time->local != parse_date_as(text, swapped).value().local;
  });
  return example == texts.end() ? std::nullopt : std::optional(*example);
}

std::optional<std::string> find_year_first_format(std::span<const std::string_view> texts,
                                                  std::string_view format) {
  constexpr std::size_t kYearsMin = 20;
  if (!date_part(format).ends_with("%y") || !format.contains("%m")) {
    return std::nullopt;
  }
  const std::string other = fmt::format("%y{0}%m{0}%d", format[2]);
  std::set<std::chrono::year> years;
  std::set<std::chrono::year> other_years;
  for (const std::string_view text : texts) {
    if (const std::optional<DateTime> time = parse_date_as(text, format)) {
      const std::optional<DateTime> other_time = parse_date_as(text, other);
      if (!other_time) {
        return std::nullopt;
      }
      years.insert(day_of(*time).year());
      other_years.insert(day_of(*other_time).year());
    }
  }
  // Days that are taken for years scatter a few years of data over three decades.
  return years.size() >= kYearsMin && years.size() > 2 * other_years.size() &&
                 !are_month_starts(texts, format)
             ? std::optional(other)
             : std::nullopt;
}

bool has_utc_offset(std::string_view format) {
  return format.contains("%z") || format.ends_with("UTC");
}

std::string iso_text(const DateTime& time) {
  const double whole = std::floor(time.local);
  const std::tm parts = fmt::gmtime(static_cast<std::time_t>(whole));
  std::string text = fmt::format("{:%Y-%m-%d}", parts);
  if (time.offset || std::fmod(time.local, kDayInSeconds) != 0) {
    text += fmt::format(" {:%H:%M:%S}", parts);
  }
  if (time.local > whole) {
    text += fmt::format(".{:06}", std::min(std::lround((time.local - whole) * 1e6), 999'999L));
  }
  if (time.offset) {
    const long minutes = std::abs(*time.offset) / 60;
    text += fmt::format("{}{:02}:{:02}", *time.offset < 0 ? '-' : '+', minutes / 60, minutes % 60);
  }
  return text;
}

}  // namespace gradmill::table
