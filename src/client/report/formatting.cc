#include "client/report/formatting.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstddef>
#include <ctime>

#include <fmt/core.h>

namespace gradmill::client {

std::string time_text(double seconds) {
  constexpr double kMinute = 60;
  constexpr double kHour = 60 * kMinute;
  constexpr double kDay = 24 * kHour;
  if (seconds < kMinute) {
    return fmt::format("{:.0f} s", seconds);
  }
  if (seconds < kHour) {
    return fmt::format("{:.0f} min", seconds / kMinute);
  }
  if (seconds < kDay) {
    return fmt::format("{:.1f} h", seconds / kHour);
  }
  return fmt::format("{:.1f} d", seconds / kDay);
}

std::string duration_text(double seconds) {
  static constexpr std::array<const char*, 3> kUnits = {"ns", "us", "ms"};
  double value = seconds * 1e9;
  for (const char* const unit : kUnits) {
    // What would be printed as 1000 belongs to the next unit.
    if (value < 999.5) {
      const int digits = unit == kUnits.front() || value >= 99.95 ? 0 : value >= 9.995 ? 1 : 2;
      return fmt::format("{:.{}f} {}", value, digits, unit);
    }
    value /= 1000;
  }
  return fmt::format("{:.{}f} s", value, value >= 99.95 ? 0 : value >= 9.995 ? 1 : 2);
}

std::string error_text(double error) {
  constexpr double kMin = 1e-4;
  constexpr double kMax = 1e6;
  return error == 0 || (error >= kMin && error < kMax) ? fmt::format("{:.6f}", error)
                                                       : fmt::format("{:g}", error);
}

std::string score_text(double value) {
  const double size = std::abs(value);
  if (size != 0 && !(size >= 1e-3 && size < 1e9)) {
    return fmt::format("{:.2e}", value);
  }
  return fmt::format(
      "{:.{}f}", value, size <= 1 ? 4 : std::max(0, 3 - static_cast<int>(std::log10(size))));
}

std::string elapsed_text(double seconds) {
  return seconds < 60 ? fmt::format("{:.1f} s", seconds) : time_text(seconds);
}

std::string bytes_text(std::uint64_t bytes) {
  static constexpr std::array<const char*, 6> kUnits = {"kB", "MB", "GB", "TB", "PB", "EB"};
  if (bytes < 1000) {
    return std::to_string(bytes) + " B";
  }
  double value = static_cast<double>(bytes) / 1000;
  std::size_t unit = 0;
  // What would be printed as 1000.0 belongs to the next unit.
  while (value >= 999.95 && unit + 1 < kUnits.size()) {
    value /= 1000;
    ++unit;
  }
  return fmt::format("{:.1f} {}", value, kUnits[unit]);
}

std::string local_time_text(std::int64_t ms) {
  const std::time_t seconds = ms / 1000;
  std::tm parts{};
  if (::localtime_r(&seconds, &parts) == nullptr) {
    return "?";
  }
  std::array<char, 64> text{};
  return {text.data(), std::strftime(text.data(), text.size(), "%Y-%m-%d %H:%M:%S", &parts)};
}

}  // namespace gradmill::client
