// The arithmetic and the names of derived columns. All functions are pure.
#pragma once

#include <array>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "table/encode/encoder.h"

namespace gradmill::table {

/// The symbol of each DerivedColumn::Operation. Model files hold them.
constexpr std::array<std::string_view, 4> enum_names(DerivedColumn::Operation /*tag*/) {
  return {"/", "-", "*", "+"};
}

/// Returns whether `left` and `right` have types that `operation` accepts: two numbers; two dates,
/// for a difference; or a number and a category, for a ratio or a difference.
[[nodiscard]] bool can_derive(DerivedColumn::Operation operation,
                              const EncodedColumn& left,
                              const EncodedColumn& right);

/// Returns DerivedColumn::means, given the Encoder::values() of a number and of a category that has
/// `count` values. A category with few rows gets the overall mean, so that no cell is stored.
[[nodiscard]] std::vector<float> category_means(std::span<const double> numbers,
                                                std::span<const double> categories,
                                                std::size_t count);

/// Applies `column` to the Encoder::values() of its operands. Missing results are not finite.
[[nodiscard]] std::vector<double> derived_values(const DerivedColumn& column,
                                                 std::vector<double> left,
                                                 std::span<const double> right);

/// Returns a name such as "instalment / amount" or "price - mean(price) by city".
[[nodiscard]] std::string derived_name(const DerivedColumn& column,
                                       std::span<const EncodedColumn> columns);

}  // namespace gradmill::table
