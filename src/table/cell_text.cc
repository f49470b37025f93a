#include "table/cell_text.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <optional>
#include <string>

#include "base/formats/number_field.h"
#include "base/formats/text.h"
#include "base/number.h"
#include "table/text_input.h"

namespace gradmill::table {
namespace {

// Missing-value markers used by pandas, R, databases, spreadsheets and the UCI repository. "None"
// is excluded because it is often a real category.
constexpr std::array<std::string_view, 29> kMissingMarkers = {
    "?",      "NA",   "N/A",  "n/a",  "#N/A", "#NA",  "<NA>",    "NaN",      "nan",       "NAN",
    "-NaN",   "-nan", "NULL", "null", "NaT",  "\\N",  "#DIV/0!", "#VALUE!",  "#REF!",     "#NUM!",
    "#NAME?", "inf",  "-inf", "+inf", "Inf",  "-Inf", "+Inf",    "Infinity", "-Infinity",
};

/// Thousands separators, besides whichever of comma and point is not the decimal separator.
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

/// Removes thousands separators and normalises the decimal separator to a point. Returns nullopt if
/// the digit grouping is invalid.
std::optional<std::string> strip_thousands_separators(std::string_view field, char decimal) {
  constexpr std::size_t kGroup = 3;
  std::string plain;
  std::string_view separator;
  std::size_t digits = 0;  // Digits since the last separator.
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
  const bool found = text.starts_with(prefix);
  text.remove_prefix(found ? prefix.size() : 0);
  return found;
}

bool take_suffix(std::string_view& text, std::string_view suffix) {
  const bool found = text.ends_with(suffix);
  text.remove_suffix(found ? suffix.size() : 0);
  return found;
}

bool take_minus(std::string_view& text) {
  return take_prefix(text, "-") || take_prefix(text, "\u2212");
}

/// Strips a currency or percent sign and adjacent spaces from either end. Returns true if found.
bool take_unit(std::string_view& text) {
  for (const std::string_view unit : kNumberSigns) {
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

/// Strips the parentheses that mark a negative number in accounting. Returns true if found.
bool take_parentheses(std::string_view& text) {
  return text.ends_with(')') && take_prefix(text, "(") && take_suffix(text, ")");
}

/// Cheap pre-check that rejects most words, dates and times before full parsing.
bool may_be_number(std::string_view field) {
  bool has_digit = false;
  char last = 0;
  for (const char byte : field) {
    if (byte > '9' && byte <= 'z' && byte != 'e' && byte != 'E') {
      // A letter can only be the magnitude of money.
      return has_digit && std::ranges::any_of(
                              field, [](unsigned char any) { return any == '$' || any >= 0x80; });
    }
    if (byte == '-' && is_digit(last)) {
      return false;
    }
    has_digit = has_digit || is_digit(byte);
    last = byte;
  }
  return has_digit;
}

/// Parses an ambiguous field such as 7.492 or 7,492, and returns nullopt for any other shape. This
/// shortcut matters because a file with only such numbers never reveals its decimal separator and
/// cannot use the reader's fast path.
std::optional<double> parse_ambiguous_number(std::string_view field, char decimal) {
  constexpr std::size_t kSuffixLength = 4;
  const bool is_negative = take_prefix(field, "-");
  if (field.size() <= kSuffixLength || field.size() >= 2 * kSuffixLength || field.front() == '0') {
    return std::nullopt;
  }
  const std::size_t sign = field.size() - kSuffixLength;
  int digits = 0;
  for (std::size_t at = 0; at < field.size(); ++at) {
    if (at == sign ? field[at] != '.' && field[at] != ',' : !is_digit(field[at])) {
      return std::nullopt;
    }
    digits = at == sign ? digits : 10 * digits + (field[at] - '0');
  }
  return (is_negative ? -digits : digits) / (field[sign] == decimal ? 1000.0 : 1.0);
}

/// Returns whether a spreadsheet could evaluate `text`. Some skip leading white space, and some
/// accept the full-width signs.
bool is_formula(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(" \t\r\n"), text.size()));
  static constexpr auto kSigns =
      std::to_array<std::string_view>({"=", "+", "-", "@", "\uFF1D", "\uFF0B", "\uFF0D", "\uFF20"});
  const auto precedes_text = [&](std::string_view sign) {
    return text.size() > sign.size() && text.starts_with(sign);
  };
  const bool is_phone_number = text.starts_with('+') && text.contains(' ');
  return std::ranges::any_of(kSigns, precedes_text) && (is_phone_number || !is_numeric_field(text));
}

}  // namespace

std::string_view magnitude_exponent(std::string_view suffix) {
  const auto is_one_of = [&](std::initializer_list<std::string_view> names) {
    return std::ranges::contains(names, suffix);
  };
  return is_one_of({"K", "k", "thousand"})              ? "e3"
         : is_one_of({"M", "m", "MM", "mn", "million"}) ? "e6"
         : is_one_of({"B", "b", "bn", "Bn", "billion"}) ? "e9"
         : is_one_of({"T", "tn", "trillion"})           ? "e12"
                                                        : "";
}

std::optional<double> parse_formatted_number(std::string_view field, char decimal) {
  if (const std::optional<double> number = parse_ambiguous_number(field, decimal)) {
    return number;
  }
  if (!may_be_number(field)) {
    return std::nullopt;
  }
  field = formats::trimmed(field);
  const bool is_percentage = field.contains('%');
  const bool is_parenthesized = take_parentheses(field);
  bool is_negative = is_parenthesized || take_minus(field);
  std::string_view exponent;
  if (take_unit(field)) {
    is_negative = is_negative || take_minus(field) || take_parentheses(field);
    const std::size_t digits = field.find_last_of("0123456789") + 1;
    exponent = is_percentage ? "" : magnitude_exponent(formats::trimmed(field.substr(digits)));
    field = exponent.empty() ? field : field.substr(0, digits);
  } else if (is_parenthesized && !field.contains('.')) {
    return std::nullopt;  // (1) is more likely a footnote, and (1,5) an interval.
  }
  std::optional<std::string> plain = strip_thousands_separators(field, decimal);
  if (!plain || (is_negative && (field.starts_with('-') || field.starts_with('+')))) {
    return std::nullopt;
  }
  // Unlike a division, an exponent gives 12.3% exactly the value of 0.123.
  const bool divides = is_percentage && plain->find_first_of("eE") != std::string::npos;
  plain->append(is_percentage && !divides ? "e-2" : exponent);
  double value = 0;
  switch (formats::parse_number(*plain, value)) {
    case formats::NumberParseError::kNone:
      value /= divides ? 100 : 1;
      return is_negative ? 0 - value : value;  // Unlike -value, this never yields -0.
    case formats::NumberParseError::kOutOfRange:
      return HUGE_VAL;
    default:
      return std::nullopt;
  }
}

bool is_numeric_field(std::string_view field) {
  const bool is_count = !field.empty() && std::all_of(field.begin(), field.end(), [](char byte) {
    return is_digit(byte);
  });
  return is_count || parse_formatted_number(field, '.') || parse_formatted_number(field, ',');
}

bool is_missing_marker(std::string_view field) {
  field = formats::trimmed(field);
  const auto is_field = [field](std::string_view marker) {
    return marker[0] == field[0] && marker == field;
  };
  return field.empty() || std::any_of(kMissingMarkers.begin(), kMissingMarkers.end(), is_field);
}

Cell parse_cell(std::string_view field, char decimal, TextPool& texts) {
  // Trim so that quoted and unquoted fields give the same value.
  field = formats::trimmed(field);
  std::string converted;
  if (std::any_of(field.begin(), field.end(), [](unsigned char byte) { return byte >= 0x80; })) {
    field = converted = to_utf8(std::string(field));
  }
  std::optional<double> number = parse_formatted_number(field, decimal);
  if (!number && decimal != '.') {
    // settle_points() later checks this against the rest of the column.
    number = parse_formatted_number(field, '.');
  }
  if (number) {
    return std::isfinite(*number) ? Cell::of_number(*number) : Cell();
  }
  if (is_missing_marker(field)) {
    return {};
  }
  return Cell::of_text(texts.intern(field));
}

Cell name_cell(Cell cell, std::string_view field, TextPool& texts) {
  field = formats::trimmed(field);
  // A code such as 12E345 was parsed as missing only because it overflows.
  const bool is_kept = cell.is_missing()
                           ? std::isfinite(parse_formatted_number(field, '.').value_or(0))
                           : texts.format_cell(cell) == field;
  return is_kept ? cell : Cell::of_text(texts.intern(field));
}

std::vector<double> na_numbers(const TextFormat& format) {
  std::vector<double> numbers;
  for (const std::string& marker : format.na_values.value_or(std::vector<std::string>())) {
    if (const auto number = parse_formatted_number(marker, '.'); number && std::isfinite(*number)) {
      numbers.push_back(*number);
    }
  }
  return numbers;
}

void apply_na_values(Column& column, const TextFormat& format) {
  if (!format.na_values) {
    return;
  }
  const auto string_cell = [&](std::string_view text) {
    text = formats::trimmed(text);
    return text.empty() ? Cell() : Cell::of_text(column.texts.intern(text));
  };
  std::vector<Cell> markers;
  std::ranges::transform(*format.na_values, std::back_inserter(markers), string_cell);
  std::ranges::transform(na_numbers(format), std::back_inserter(markers), Cell::of_number);
  column.reinterpret([&](Cell cell, std::size_t row) {
    if (cell.is_missing()) {
      const std::string text = column.original_text(row);
      cell = is_missing_marker(text) ? string_cell(text) : cell;
    }
    return std::ranges::contains(markers, cell) ? Cell() : cell;
  });
}

std::string folded_spelling(std::string_view text) {
  return text == "1" || text == "1.0"   ? "true"
         : text == "0" || text == "0.0" ? "false"
                                        : to_lower_ascii(std::string(text));
}

std::string csv_field(const std::string& text, char delimiter) {
  return is_formula(text) ? exact_csv_field('\'' + text, delimiter)
                          : exact_csv_field(text, delimiter);
}

std::string_view unescape_formula(std::string_view text) {
  return text.starts_with('\'') && is_formula(text.substr(1)) ? text.substr(1) : text;
}

std::string exact_csv_field(const std::string& text, char delimiter) {
  if (text.find_first_of(std::string{delimiter, '"', '\r', '\n'}) == std::string::npos) {
    return text;
  }
  std::string field = "\"";
  for (const char byte : text) {
    field.append(byte == '"' ? 2 : 1, byte);
  }
  return field + '"';
}

}  // namespace gradmill::table
