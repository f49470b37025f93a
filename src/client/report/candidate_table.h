// The candidates of a search, and how far each came.
#pragma once

#include <ostream>
#include <vector>

#include "client/report/report.h"
#include "ml/training_rule.h"

namespace gradmill::client {

/// `rounds` are the finished ones from the first on, with their tasks; a list of objects.
[[nodiscard]] nlohmann::ordered_json candidates_in_json(
    const ml::TrainingRule& rule, const std::vector<wire::RoundReport>& rounds);

/// Such a list as a table.
void write_candidates(std::ostream& to, const nlohmann::ordered_json& candidates);

}  // namespace gradmill::client
