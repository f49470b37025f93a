#include "table/cell_text.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "base/number.h"
#include "base/plain_text.h"
#include "formats/number_field.h"
#include "formats/text.h"
#include "table/text_input.h"

namespace gradmill::table {
namespace {

// As pandas, R, databases, spreadsheets and the UCI repository have them. "None" is not among them,
// since it is a category as often.
constexpr std::array<std::string_view, 29> kGaps = {
    "?",      "NA",   "N/A",  "n/a",  "#N/A", "#NA",  "<NA>",    "NaN",      "nan",       "NAN",
    "-NaN",   "-nan", "NULL", "null", "NaT",  "\\N",  "#DIV/0!", "#VALUE!",  "#REF!",     "#NUM!",
    "#NAME?", "inf",  "-inf", "+inf", "Inf",  "-Inf", "+Inf",    "Infinity", "-Infinity",
};

// Per cent, dollar, euro, pound, yen and rupee.
constexpr auto kUnits =
    std::to_array<std::string_view>({"%", "$", "\u20AC", "\u00A3", "\u00A5", "\u20B9"});

/// What may stand between groups of digits, besides the comma or point that is no decimal sign.
constexpr auto kSeparators = std::to_array<std::string_view>({" ", "'", "\u00A0", "\u202F"});

std::string_view separator_at(std::string_view text, char decimal) {
  const std::string_view other = decimal == '.' ? "," : ".";
  if (text.starts_with(other)) {
    return text.substr(0, 1);
  }
  for (const std::string_view separator : kSeparators) {
    if (text.starts_with(separator)) {
      return text.substr(0, separator.size());
    }
  }
  return {};
}

/// The number without what groups its digits in threes, and with a point as its decimal sign.
/// Nothing if something else is amid the digits.
std::optional<std::string> without_groups(std::string_view field, char decimal) {
  constexpr std::size_t kGroup = 3;
  std::string plain;
  std::string_view separator;
  std::size_t digits = 0;  // since the last separator
  while (!field.empty() && field.front() != decimal && field.front() != 'e' &&
         field.front() != 'E') {
    const std::string_view found = separator_at(field, decimal);
    if (found.empty()) {
      digits += is_digit(field.front()) ? 1 : 0;
      plain += field.front();
      field.remove_prefix(1);
      continue;
    }
    const bool is_first = separator.empty();
    if (digits == 0 || digits > kGroup || (!is_first && (digits != kGroup || found != separator))) {
      return std::nullopt;
    }
    if (is_first && plain[plain.size() - digits] == '0') {
      return std::nullopt;
    }
    separator = found;
    digits = 0;
    field.remove_prefix(found.size());
  }
  if (!separator.empty() && digits != kGroup) {
    return std::nullopt;
  }
  if (!field.empty() && field.front() == decimal) {
    plain += '.';
    field.remove_prefix(1);
  }
  return plain.append(field);
}

bool take_prefix(std::string_view& text, std::string_view prefix) {
  const bool is_there = text.starts_with(prefix);
  text.remove_prefix(is_there ? prefix.size() : 0);
  return is_there;
}

bool take_suffix(std::string_view& text, std::string_view suffix) {
  const bool is_there = text.ends_with(suffix);
  text.remove_suffix(is_there ? suffix.size() : 0);
  return is_there;
}

bool take_minus(std::string_view& text) {
  return take_prefix(text, "-") || take_prefix(text, "\u2212");
}

/// Takes a unit off either end, with the blank beside it.
bool take_unit(std::string_view& text) {
  for (const std::string_view unit : kUnits) {
    if (take_prefix(text, unit) || take_suffix(text, unit)) {
      take_prefix(text, "\u00A0");
      take_suffix(text, "\u00A0");
      take_suffix(text, "\u202F");
      text = formats::trimmed(text);
      return true;
    }
  }
  return false;
}

/// Accountants write a debt in parentheses.
bool take_parentheses(std::string_view& text) {
  return text.ends_with(')') && take_prefix(text, "(") && take_suffix(text, ")");
}

/// Spares words, dates and times the closer look.
bool may_be_number(std::string_view field) {
  bool has_digit = false;
  char last = 0;
  for (const char byte : field) {
    if ((byte > '9' && byte <= 'z' && byte != 'e' && byte != 'E') ||
        (byte == '-' && is_digit(last))) {
      return false;
    }
    has_digit = has_digit || is_digit(byte);
    last = byte;
  }
  return has_digit;
}

/// The value of a field such as 7.492 or 7,492; nothing for all others. A file may be full of
/// these: nothing shows its decimal sign then, and no number of it goes the reader's fast way.
std::optional<double> three_places_in(std::string_view field, char decimal) {
  constexpr std::size_t kBehind = 4;
  const bool is_negative = take_prefix(field, "-");
  if (field.size() <= kBehind || field.size() >= 2 * kBehind || field.front() == '0') {
    return std::nullopt;
  }
  const std::size_t sign = field.size() - kBehind;
  int digits = 0;
  for (std::size_t at = 0; at < field.size(); ++at) {
    if (at == sign ? field[at] != '.' && field[at] != ',' : !is_digit(field[at])) {
      return std::nullopt;
    }
    digits = at == sign ? digits : 10 * digits + (field[at] - '0');
  }
  return (is_negative ? -digits : digits) / (field[sign] == decimal ? 1000.0 : 1.0);
}

}  // namespace

std::optional<double> number_in(std::string_view field, char decimal) {
  if (const std::optional<double> number = three_places_in(field, decimal)) {
    return number;
  }
  if (!may_be_number(field)) {
    return std::nullopt;
  }
  field = formats::trimmed(field);
  const bool is_debt = take_parentheses(field);
  bool is_negative = is_debt || take_minus(field);
  if (take_unit(field)) {
    is_negative = is_negative || take_minus(field) || take_parentheses(field);
  } else if (is_debt && field.find('.') == std::string_view::npos) {
    return std::nullopt;  // (1) is rather a footnote, and (1,5) an interval.
  }
  const std::optional<std::string> plain = without_groups(field, decimal);
  if (!plain || (is_negative && (field.starts_with('-') || field.starts_with('+')))) {
    return std::nullopt;
  }
  double value = 0;
  switch (formats::parse_number(*plain, value)) {
    case formats::NumberFault::kNone:
      return is_negative ? 0 - value : value;  // Of -0 and 0 there is one.
    case formats::NumberFault::kOutOfRange:
      return HUGE_VAL;
    default:
      return std::nullopt;
  }
}

bool spells_number(std::string_view field) {
  const bool is_count = !field.empty() && std::all_of(field.begin(), field.end(), [](char byte) {
    return is_digit(byte);
  });
  return is_count || number_in(field, '.') || number_in(field, ',');
}

bool spells_gap(std::string_view field) {
  field = formats::trimmed(field);
  const auto is_field = [field](std::string_view gap) {
    return gap[0] == field[0] && gap == field;
  };
  return field.empty() || std::any_of(kGaps.begin(), kGaps.end(), is_field);
}

Cell cell_of(std::string_view field, char decimal, TextPool& texts) {
  // Blanks around a field do not count, so that it is the same with quotes and without.
  field = formats::trimmed(field);
  std::string converted;
  if (std::any_of(field.begin(), field.end(), [](unsigned char byte) { return byte >= 0x80; })) {
    field = converted = in_utf8(std::string(field));
  }
  std::optional<double> number = number_in(field, decimal);
  if (!number && decimal != '.') {
    number = number_in(field, '.');  // 2.5 means nothing else among decimal commas, either.
  }
  if (number) {
    return std::isfinite(*number) ? Cell::of_number(*number) : Cell();
  }
  if (spells_gap(field)) {
    return {};
  }
  return Cell::of_text(texts.place_of(field));
}

std::string for_spreadsheets(std::string_view text) {
  const std::string line = plain_line(text);
  // Grades such as ++ or "-5 to 0" run nothing, and stay what a program compares them with.
  const bool can_run = line.starts_with('=') || line.find_first_of("(|!") != std::string::npos;
  const bool is_formula = line.size() > 1 && line.find_first_of("=+-@") == 0 && can_run;
  return is_formula ? '\'' + line : line;
}

}  // namespace gradmill::table
