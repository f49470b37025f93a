// The JSON form in which jobs, the registry and model files keep a leaderboard.
#pragma once

#include <string>
#include <string_view>

#include "gradmill/leaderboard.h"

namespace gradmill {

inline constexpr std::size_t kLeaderboardEntriesMax = 32;
inline constexpr std::size_t kLeaderboardBytesMax = 64U << 10U;

/// Returns an empty string if there are no candidates.
[[nodiscard]] std::string encode_leaderboard(const Leaderboard& board);

/// Returns an empty leaderboard if the untrusted `text` is empty, too long or malformed.
[[nodiscard]] Leaderboard decode_leaderboard(std::string_view text);

}  // namespace gradmill
