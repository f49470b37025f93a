#include "table/profile/quantity.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <vector>

#include "base/formats/text.h"
#include "table/cell_text.h"
#include "table/separators.h"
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

bool is_ledger_sign(std::string_view symbol) {
  return symbol == kCreditUnit || symbol == kDebitUnit;
}

}  // namespace

bool is_ledger_side(std::string_view symbol) {
  return is_same_unit(symbol, "CR") || is_same_unit(symbol, "DR");
}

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

std::optional<Quantity> split_quantity(std::string_view text, const Unit& unit) {
  const std::optional<Quantity> parts = unit.symbol.empty() ? std::nullopt : split_quantity(text);
  const bool has_unit =
      parts && (unit.symbol == kMagnitudeUnit ? !magnitude_exponent(parts->symbol).empty()
                : is_ledger_sign(unit.symbol) ? is_ledger_side(parts->symbol)
                                              : is_same_unit(parts->symbol, unit.symbol));
  return has_unit ? parts : std::nullopt;
}

std::optional<double> quantity_value(const Quantity& quantity, const Unit& unit, char decimal) {
  const std::string number =
      std::string(quantity.number)
          .append(unit.symbol == kMagnitudeUnit ? magnitude_exponent(quantity.symbol)
                  : unit.symbol == "%"          ? "%"
                                                : "");
  const std::optional<double> value = parse_formatted_number(number, decimal).or_else([&] {
    return parse_formatted_number(number, other_separator(decimal));
  });
  if (!value || !std::isfinite(*value)) {
    return std::nullopt;
  }
  const bool is_negative =
      is_ledger_sign(unit.symbol) && is_same_unit(quantity.symbol, unit.symbol.substr(1));
  return is_negative ? 0 - *value : *value;
}

void parse_quantities(Column& column, const Unit& unit, std::span<const double> missing) {
  std::vector<Cell> parsed(column.texts.size());
  for (std::uint32_t n = 0; n < parsed.size(); ++n) {
    const std::optional<Quantity> parts = split_quantity(column.texts.prefix(n), unit);
    const std::optional<double> value =
        parts ? quantity_value(*parts, unit, unit.decimal) : std::nullopt;
    parsed[n] = !value                                   ? Cell::of_text(n)
                : std::ranges::contains(missing, *value) ? Cell()
                                                         : Cell::of_number(*value);
  }
  column.reinterpret(
      [&](Cell cell, std::size_t /*row*/) { return cell.is_text() ? parsed[cell.text()] : cell; });
}

}  // namespace gradmill::table
