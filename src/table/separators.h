// The points and commas of numbers. Each can separate decimals or thousands, so 1.234 and 1,234
// have two readings. Readers parse them as fractions and keep their text; the column decides later.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "table/table.h"

namespace gradmill::table {

/// What a point or a comma separates.
enum class Use : std::uint8_t { kUnknown, kDecimals, kThousands };

struct Separators {
  Use point = Use::kUnknown;
  Use comma = Use::kUnknown;

  /// `separator` is '.' or ','.
  [[nodiscard]] Use& of(char separator) { return separator == '.' ? point : comma; }
  [[nodiscard]] Use of(char separator) const { return separator == '.' ? point : comma; }
  /// Returns the separator of thousands, or 0 if there is none.
  [[nodiscard]] char of_thousands() const;

  friend bool operator==(const Separators&, const Separators&) = default;
};

[[nodiscard]] constexpr char other_separator(char separator) {
  return separator == '.' ? ',' : '.';
}

/// What the text of one number shows about its separators.
struct NumberForm {
  Separators proven{};        ///< As in 2,5 or 1.234,5.
  char ambiguous = 0;         ///< The separator of a number with two readings, or 0.
  bool ends_in_zero = false;  ///< Of an ambiguous number, such as 1.230.
};

/// Returns the form of `field`, or nullopt if it is a number with neither decimal separator.
[[nodiscard]] std::optional<NumberForm> number_form(std::string_view field);

/// Returns whether `field` is a number with two readings.
[[nodiscard]] bool is_ambiguous(std::string_view field);

/// Returns the forms of a column's numbers without formatting them. The column must outlive it.
class NumberForms {
 public:
  explicit NumberForms(const Column& column);

  /// Returns false if no number of the column is ambiguous with `separator`.
  [[nodiscard]] bool may_be_ambiguous(char separator) const;
  /// Returns whether the column's numbers are exact, or are all written without a separator.
  [[nodiscard]] bool shows_nothing() const;
  /// Returns whether every separator is `decimal`, and none can only separate thousands.
  [[nodiscard]] bool may_all_be_fractions(char decimal) const;
  /// Returns the form of the number `cell` in `row`, or nullopt if it is exact; see Notation.
  [[nodiscard]] std::optional<NumberForm> at(std::size_t row, Cell cell) const;

 private:
  /// Returns whether a number that no literal describes may have `separator`.
  [[nodiscard]] bool has_notation_with(char separator) const;

  const Column& column_;
  std::vector<std::optional<NumberForm>> of_literals_;
};

/// Gives the ambiguous numbers of `column` their value with `separators`; an unknown use counts as
/// decimals. A value among the `missing` numbers becomes missing. Calling it again changes nothing.
/// Returns false if no cell can have changed.
bool apply_separators(Column& column, Separators separators, std::span<const double> missing);

}  // namespace gradmill::table
