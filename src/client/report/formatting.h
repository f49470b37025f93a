// Formatting numbers, sizes and times.
#pragma once

#include <cstdint>
#include <string>

namespace gradmill::client {

/// Formats a long duration coarsely, for example "3 s", "5 min", "1.5 h" or "2.0 d".
[[nodiscard]] std::string time_text(double seconds);

/// Formats a latency to about three significant digits, for example "17 ns" or "12.4 ms".
[[nodiscard]] std::string duration_text(double seconds);

/// Formats a validation error (an error rate or RMSE) with six decimals, or in scientific notation
/// if it is very small or very large.
[[nodiscard]] std::string error_text(double error);

/// Rounds the value of a metric to four decimals or, from 1 on, to about four significant digits.
[[nodiscard]] std::string score_text(double value);

/// Formats the duration of a job, for example "0.4 s" or "5 min".
[[nodiscard]] std::string elapsed_text(double seconds);

/// Formats a byte count in decimal (SI) units, for example "17 B", "1.2 kB" or "3.4 MB".
[[nodiscard]] std::string bytes_text(std::uint64_t bytes);

/// Formats a Unix time in milliseconds as YYYY-MM-DD HH:MM:SS in the local time zone.
[[nodiscard]] std::string local_time_text(std::int64_t ms);

/// Returns, for example, "1 file" or "2 files".
[[nodiscard]] inline std::string count_with_noun(std::int64_t count, const std::string& noun) {
  return std::to_string(count) + ' ' + noun + (count == 1 ? "" : "s");
}

}  // namespace gradmill::client
