#include "table/profile/quantity.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <vector>

#include "base/formats/text.h"
#include "table/cell_text.h"
#include "table/read/source/decimal_separator.h"
#include "table/text_input.h"

namespace gradmill::table {
namespace {

constexpr auto kCurrencies = std::to_array<std::string_view>({"$",
                                                              "\u20AC",
                                                              "\u00A3",
                                                              "\u00A5",
                                                              "\u20B9",
                                                              "R$",
                                                              "Rs.",
                                                              "Rs ",
                                                              "AUD ",
                                                              "CAD ",
                                                              "CHF ",
                                                              "CNY ",
                                                              "EUR ",
                                                              "GBP ",
                                                              "INR ",
                                                              "JPY ",
                                                              "USD "});

/// Accepts "kg", "sq ft", "m2" and "l/100km", but not the rest of a date, a range or a code.
bool is_unit_symbol(std::string_view text) {
  constexpr std::size_t kSymbolBytesMax = 16;
  std::string_view word = text.substr(0, text.find('/'));
  word.remove_suffix(word.ends_with("m2") || word.ends_with("m3") || word.ends_with("ft2") ? 1 : 0);
  return !word.empty() && text.size() <= kSymbolBytesMax && std::ranges::count(text, ' ') <= 1 &&
         word.find_first_of("0123456789:_@+-()") == std::string_view::npos;
}

}  // namespace

std::optional<Quantity> split_quantity(std::string_view text) {
  const auto* const currency = std::ranges::find_if(
      kCurrencies, [&](std::string_view symbol) { return text.starts_with(symbol); });
  Quantity parts;
  if (currency != kCurrencies.end()) {
    parts = {text.substr(currency->size()), formats::trimmed(*currency)};
  } else {
    const std::size_t end = std::min(text.find_first_not_of("+-.,0123456789 "), text.size());
    parts = {text.substr(0, end), text.substr(end)};
  }
  parts.number = formats::trimmed(parts.number);
  return is_numeric_field(parts.number) && is_unit_symbol(parts.symbol) ? std::optional(parts)
                                                                        : std::nullopt;
}

bool is_same_unit(std::string_view a, std::string_view b) {
  const auto normalized = [](std::string_view symbol) {
    symbol.remove_suffix(symbol.size() > 2 && symbol.ends_with('s') ? 1 : 0);
    const bool is_case_sensitive =
        symbol.size() < 4 && (symbol.starts_with('M') || symbol.find('B') == 1);
    return is_case_sensitive ? std::string(symbol) : to_lower_ascii(std::string(symbol));
  };
  return normalized(a) == normalized(b);
}

char parse_quantities(Column& column, const Unit& unit) {
  std::vector<std::string_view> numbers(column.texts.size());
  std::vector<std::string_view> suffixes(numbers.size(), unit.symbol == "%" ? "%" : "");
  std::ptrdiff_t comma_lead = 0;
  std::ptrdiff_t ambiguous = 0;
  for (std::uint32_t n = 0; n < numbers.size(); ++n) {
    const std::optional<Quantity> parts = split_quantity(column.texts.prefix(n));
    if (parts && unit.symbol == kMagnitudeUnit) {
      suffixes[n] = magnitude_exponent(parts->symbol);
    }
    if (parts && (is_same_unit(parts->symbol, unit.symbol) || suffixes[n].starts_with('e'))) {
      numbers[n] = parts->number;
      const Vote vote = vote_of(parts->number);
      comma_lead += vote == Vote::kComma ? 1 : vote == Vote::kPoint ? -1 : 0;
      ambiguous += vote == Vote::kAmbiguousPoint || vote == Vote::kAmbiguousComma ? 1 : 0;
    }
  }
  // A typo must not rescale the other values.
  const char decimal = 30 * std::abs(comma_lead) <= ambiguous ? unit.decimal
                       : comma_lead > 0                       ? ','
                                                              : '.';
  std::vector<Cell> parsed(numbers.size());
  for (std::uint32_t n = 0; n < numbers.size(); ++n) {
    const std::optional<double> value =
        parse_formatted_number(std::string(numbers[n]).append(suffixes[n]), decimal);
    parsed[n] = value && std::isfinite(*value) ? Cell::of_number(*value) : Cell::of_text(n);
  }
  column.reinterpret(
      [&](Cell cell, std::size_t /*row*/) { return cell.is_text() ? parsed[cell.text()] : cell; });
  return decimal;
}

}  // namespace gradmill::table
