// Valid ranges of numeric settings, with uniform descriptions for error messages.
#pragma once

#include <limits>
#include <optional>
#include <string>
#include <string_view>

namespace gradmill {

/// A range of finite numbers. Both bounds are inclusive by default.
struct NumberRange {
  double least = 0;
  double most = std::numeric_limits<double>::infinity();
  bool without_least = false;
  bool without_most = false;
  bool whole = false;  ///< Whether only integers are valid. Requires a finite `most`.

  [[nodiscard]] bool contains(double value) const;
  /// Parses all of `text`. Returns nullopt if it is invalid or out of range.
  [[nodiscard]] std::optional<double> parse(std::string_view text) const;
  /// Returns a description such as "a number of at least 0 and below 1".
  [[nodiscard]] std::string description() const;
};

inline constexpr NumberRange kAboveZero = {.without_least = true};
inline constexpr NumberRange kFraction = {.most = 1, .without_most = true};

}  // namespace gradmill
