// Numbers with a unit, such as "1969 CC".
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "table/table.h"

namespace gradmill::table {

/// The unit that the numbers of a column share.
struct Unit {
  std::string symbol;
  char decimal = '.';  ///< The decimal separator of an ambiguous number, such as 1,234.

  friend bool operator==(const Unit&, const Unit&) = default;
};

/// The Unit::symbol of plain numbers that are abbreviated, such as 950, 12K and 1.2M.
inline constexpr std::string_view kMagnitudeUnit = "K/M/B";
/// Those of a ledger's amounts, in which the suffix CR or DR marks the negative ones.
inline constexpr std::string_view kCreditUnit = "-CR";
inline constexpr std::string_view kDebitUnit = "-DR";

/// Returns whether `symbol` is CR or DR, in any case.
[[nodiscard]] bool is_ledger_side(std::string_view symbol);

/// The parts of a text such as "1.5 kg", "12%" or "USD 20".
struct Quantity {
  std::string_view number;
  std::string_view symbol;
};

/// Splits `text`, or returns nullopt if it is not a number with a unit. Only a currency may precede
/// the number, because "shop 12" is a name.
[[nodiscard]] std::optional<Quantity> split_quantity(std::string_view text);

/// Returns whether two symbols are spellings of one unit, such as "cc" and "CC", or "year" and
/// "years". A leading m differs from M, and b from B.
[[nodiscard]] bool is_same_unit(std::string_view a, std::string_view b);

/// Like split_quantity(), but returns nullopt unless `text` has `unit`.
[[nodiscard]] std::optional<Quantity> split_quantity(std::string_view text, const Unit& unit);

/// Returns the finite value of a quantity in `unit`, if it has one. `decimal` decides only if its
/// number is ambiguous.
[[nodiscard]] std::optional<double> quantity_value(const Quantity& quantity,
                                                   const Unit& unit,
                                                   char decimal);

/// Replaces the strings of `column` that are numbers in `unit` with these numbers, or with missing
/// values if they are among `missing`.
void parse_quantities(Column& column, const Unit& unit, std::span<const double> missing = {});

}  // namespace gradmill::table
