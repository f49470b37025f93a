// RFC 3339 timestamps in UTC: YYYY-MM-DDTHH:MM:SS.mmmZ.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace gradmill {

/// Formats Unix time in milliseconds. Returns "?" if the year is out of range.
[[nodiscard]] std::string utc_time_text(std::int64_t ms);

/// Parses a timestamp, with optional milliseconds. Returns nullopt if it is invalid.
[[nodiscard]] std::optional<std::int64_t> utc_time_from(const std::string& text);

/// Returns the current Unix time in milliseconds.
[[nodiscard]] std::int64_t wall_now_ms();

}  // namespace gradmill
