// Formatting the candidates of a hyperparameter search.
#pragma once

#include <ostream>
#include <vector>

#include "client/report/report.h"
#include "ml/training_rule.h"

namespace gradmill::client {

/// Returns a JSON array with each search candidate's hyperparameters, its scores and whether it was
/// chosen. `rounds` holds all completed rounds in order, including their task reports.
[[nodiscard]] nlohmann::ordered_json candidates_to_json(
    const ml::TrainingRule& rule, const std::vector<wire::RoundReport>& rounds);

/// Prints a table of hyperparameter search candidates and their scores, given as a JSON array.
void write_candidates(std::ostream& to, const nlohmann::ordered_json& candidates);

}  // namespace gradmill::client
