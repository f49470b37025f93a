// Parses durations.
#pragma once

#include <array>
#include <optional>
#include <string_view>
#include <utility>

#include "base/number.h"

namespace gradmill {

inline constexpr double kMillisecondsMax = 1e12;  ///< About 30 years.

/// Parses a non-negative number followed by us, ms, s, min, h or d. Returns nullopt if it is
/// invalid.
[[nodiscard]] inline std::optional<double> parse_milliseconds(std::string_view text) {
  constexpr std::array<std::pair<std::string_view, double>, 6> kUnits = {{{"us", 1e-3},
                                                                          {"ms", 1.0},
                                                                          {"s", 1000.0},
                                                                          {"min", 60'000.0},
                                                                          {"h", 3'600'000.0},
                                                                          {"d", 86'400'000.0}}};
  for (const auto& [unit, factor] : kUnits) {
    if (text.ends_with(unit)) {
      const auto number = parse_real<double>(text.substr(0, text.size() - unit.size()));
      return number && *number >= 0 ? std::optional(*number * factor) : std::nullopt;
    }
  }
  return std::nullopt;
}

}  // namespace gradmill
