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
#include "table/separators.h"
#include "table/text_input.h"
#include "table/unicode.h"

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
constexpr auto kSeparators =
    std::to_array<std::string_view>({" ", "'", "\u2019", "\u00A0", "\u202F", "\u2009"});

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
  std::size_t digits = 0;       // Digits since the last separator.
  std::size_t inner_group = 0;  // The size of the groups between separators: 2 in India.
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
    if (!is_first && inner_group == 0) {
      const bool is_indian = found == "," && digits == 2 && plain.size() <= 2 * digits;
      inner_group = is_indian ? 2 : kGroup;
    }
    if (digits == 0 || digits > kGroup ||
        (!is_first && (digits != inner_group || found != separator))) {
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
  // The apostrophe keeps a spreadsheet from taking the field for a formula.
  return take_prefix(text, "-") || take_prefix(text, "\u2212") || take_prefix(text, "\u2013") ||
         take_prefix(text, "'-");
}

/// Strips a sign after the amount, and returns true if it is a minus. The dash of 12,- stands for
/// the decimals, and the plus of 65+ for "or more".
bool take_final_sign(std::string_view& text, char decimal) {
  if (take_suffix(text, std::string{decimal, '-'})) {
    return false;
  }
  const bool is_minus = take_suffix(text, "-") || take_suffix(text, "\u2212");
  if (is_minus || (text.contains(decimal) && take_suffix(text, "+"))) {
    text = formats::trimmed(text);
  }
  return is_minus;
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
  bool has_inner_dash = false;
  for (const char byte : field) {
    if (byte > '9' && byte <= 'z' && byte != 'e' && byte != 'E') {
      // A letter can only be the magnitude of money.
      return has_digit && std::ranges::any_of(
                              field, [](unsigned char any) { return any == '$' || any >= 0x80; });
    }
    if (has_inner_dash && is_digit(byte)) {
      return false;
    }
    has_inner_dash = byte == '-' && is_digit(last);
    has_digit = has_digit || is_digit(byte);
    last = byte;
  }
  return has_digit;
}

/// Parses an ambiguous field such as 7.492 or 7,492, and returns nullopt for any other shape. This
/// shortcut matters because such numbers are parsed with both separators.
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
  bool is_negative = is_parenthesized || take_minus(field) || take_final_sign(field, decimal);
  std::string_view exponent;
  if (take_unit(field)) {
    is_negative = is_negative || take_minus(field) || take_parentheses(field) ||
                  take_final_sign(field, decimal);
    const std::size_t digits = field.find_last_of("0123456789") + 1;
    exponent = is_percentage ? "" : magnitude_exponent(formats::trimmed(field.substr(digits)));
    field = exponent.empty() ? field : field.substr(0, digits);
  } else if (is_parenthesized && (field.size() < 2 || field[field.size() - 2] == ',')) {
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

bool is_placeholder(std::string_view text) {
  const std::string word = to_lower_ascii(std::string(text));
  return word.find_first_not_of("-.*?:_") == std::string::npos || text == "None" || word == "na" ||
         word == "n.a." || word == "n.d." || word == "missing" || word == "unknown" ||
         word == "\u2013" || word == "\u2014";
}

Cell parse_cell(std::string_view field, TextPool& texts) {
  // Trim so that quoted and unquoted fields give the same value.
  field = formats::trimmed(field);
  const char decimal = field.contains(',') ? ',' : '.';
  std::optional<double> number = parse_formatted_number(field, decimal);
  // Three points are more likely those of an IP address than of a number in the billions.
  if (const auto points = std::ranges::count(field, '.');
      !number && (decimal == ',' || points == 2)) {
    number = parse_formatted_number(field, other_separator(decimal));
  }
  if (number) {
    return std::isfinite(*number) ? Cell::of_number(*number) : Cell();
  }
  if (is_missing_marker(field)) {
    return {};
  }
  return Cell::of_text(is_ascii(field) ? texts.intern(field)
                                       : texts.intern(normalized_text(field)));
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
    const char decimal = format.decimal.value_or('.');
    const auto number = parse_formatted_number(marker, decimal).or_else([&] {
      return parse_formatted_number(marker, other_separator(decimal));
    });
    if (number && std::isfinite(*number)) {
      numbers.push_back(*number);
      // A column of float32 holds -999.9 rounded. Large integers would match their neighbours.
      if (*number != std::floor(*number) || std::abs(*number) > kExactIntegerLimit) {
        numbers.push_back(static_cast<float>(*number));
      }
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
    return text.empty() ? Cell() : Cell::of_text(column.texts.intern(normalized_text(text)));
  };
  const NumberForms forms(column);
  std::vector<Cell> markers;
  std::ranges::transform(*format.na_values, std::back_inserter(markers), string_cell);
  std::ranges::transform(na_numbers(format), std::back_inserter(markers), Cell::of_number);
  column.reinterpret([&](Cell cell, std::size_t row) {
    if (cell.is_missing()) {
      const std::string text = column.original_text(row);
      cell = is_missing_marker(text) ? string_cell(text) : cell;
    }
    if (cell.is_number() && forms.at(row, cell).value_or(NumberForm()).ambiguous != 0) {
      const std::string text = column.original_text(row);
      return std::ranges::contains(*format.na_values, formats::trimmed(text)) ? Cell() : cell;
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
