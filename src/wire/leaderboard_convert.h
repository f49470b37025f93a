// Converts leaderboards to and from their Thrift type.
#pragma once

#include <wire/coordinator_types.h>

#include "protocol/leaderboard_codec.h"

namespace gradmill::wire {

[[nodiscard]] Leaderboard to_wire(const gradmill::Leaderboard& board);
[[nodiscard]] gradmill::Leaderboard from_wire(const Leaderboard& board);

/// Sets the leaderboard of a JobStatus or ModelDetails, unless `board` has no candidates.
void set_leaderboard(auto& report, const gradmill::Leaderboard& board) {
  if (!board.candidates.empty()) {
    report.__set_leaderboard(to_wire(board));
  }
}

}  // namespace gradmill::wire
