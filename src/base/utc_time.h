// Times as RFC 3339 spells them in UTC: YYYY-MM-DDTHH:MM:SS.mmmZ.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace gradmill {

/// Of milliseconds since 1970; "?" for a year beyond what the calendar of the system has.
[[nodiscard]] std::string utc_time_text(std::int64_t ms);

/// Nothing if `text` is not spelled so. Milliseconds may be absent.
[[nodiscard]] std::optional<std::int64_t> utc_time_from(const std::string& text);

/// Milliseconds since 1970, by the clock on the wall.
[[nodiscard]] std::int64_t wall_now_ms();

}  // namespace gradmill
