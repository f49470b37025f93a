// Formatting the candidates of a training job.
#pragma once

#include <ostream>

#include "client/report/report.h"

namespace gradmill::client {

/// Prints the first `rows_max` candidates of a leaderboard, and counts the others.
void write_leaderboard(std::ostream& to,
                       const wire::Leaderboard& board,
                       std::size_t rows_max = SIZE_MAX);

/// Formats a model's score beside that of the baseline, or returns "" if it is unknown.
[[nodiscard]] std::string verdict_text(const wire::Leaderboard& board);

/// Formats the estimated latency, and what a limit on it has cost. Returns "" if it is unknown.
[[nodiscard]] std::string latency_text(const wire::Leaderboard& board);

}  // namespace gradmill::client
