// Formatting the candidates of a training job.
#pragma once

#include <ostream>
#include <vector>

#include "client/report/report.h"
#include "protocol/job_specification.h"

namespace gradmill::client {

/// Returns a JSON array with each search candidate's hyperparameters, its scores on the pilot folds
/// and whether it was chosen for training on all folds. The array is empty unless the job is a
/// search. `rounds` holds all completed rounds in order, including their task reports.
[[nodiscard]] nlohmann::ordered_json candidates_to_json(
    const JobSpecification& job, const std::vector<wire::RoundReport>& rounds);

/// Prints a table of hyperparameter search candidates and their scores, given as a JSON array.
void write_candidates(std::ostream& to, const nlohmann::ordered_json& candidates);

/// Prints the first `rows_max` candidates of a leaderboard, and counts the others.
void write_leaderboard(std::ostream& to,
                       const wire::Leaderboard& board,
                       std::size_t rows_max = SIZE_MAX);

/// Formats a model's score beside that of the baseline, or returns "" if it is unknown.
[[nodiscard]] std::string verdict_text(const wire::Leaderboard& board);

}  // namespace gradmill::client
