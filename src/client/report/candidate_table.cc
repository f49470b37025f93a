#include "client/report/candidate_table.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include <fmt/core.h>

#include "client/report/formatting.h"
#include "client/report/table.h"
#include "ml/ensemble/portfolio.h"

namespace gradmill::client {

nlohmann::ordered_json candidates_to_json(const TrainingPlan& plan,
                                          const std::vector<wire::RoundReport>& rounds) {
  struct Fits {
    std::vector<double> scores;
    std::uint32_t networks = 0;
  };
  const std::size_t pilots =
      plan.portfolio.is_temporal ? 1 : std::min(plan.portfolio.pilot_folds, plan.rule.members);
  std::map<std::int32_t, Fits> by_candidate;
  for (const wire::RoundReport& round : rounds) {
    if (plan.rule.search == 0 || round.tasks.empty() || round.tasks.front().candidate < 1) {
      continue;
    }
    Fits& fits = by_candidate[round.tasks.front().candidate];
    // Losses are not comparable between link functions, but validation errors are.
    const std::vector<wire::EpochMetrics>& curve = round.tasks.front().curve;
    const auto best = std::ranges::min_element(curve, {}, &wire::EpochMetrics::validation_error);
    if (fits.scores.size() < pilots && best != curve.end()) {
      fits.scores.push_back(best->validation_error);
    }
    fits.networks += round.__isset.validation_error ? 1U : 0U;
  }
  auto all = nlohmann::ordered_json::array();
  for (const auto& [number, fits] : by_candidate) {
    const ml::TrainingConfig rule =
        ml::candidate_rule(plan.rule, plan.portfolio, static_cast<std::uint32_t>(number - 1));
    const std::vector<std::uint32_t>& units = rule.topology.units;
    all.push_back({{"candidate", number},
                   {"hidden", std::vector(units.begin() + 1, units.end() - 1)},
                   {"epochs", rule.epochs},
                   {"learning_rate", rule.learning_rate},
                   {"dropout", rule.dropout},
                   {"weight_decay", rule.weight_decay},
                   {"scores", fits.scores},
                   {"chosen", fits.networks >= plan.rule.members}});
  }
  return all;
}

void write_candidates(std::ostream& to, const nlohmann::ordered_json& candidates) {
  Table table = {{"CANDIDATE", Table::Align::kRight},
                 {"HIDDEN"},
                 {"EPOCHS"},
                 {"LEARNING RATE"},
                 {"DROPOUT"},
                 {"DECAY"},
                 {"FOLD ERRORS"},
                 {"CHOSEN"}};
  for (const nlohmann::ordered_json& candidate : candidates) {
    std::vector<std::string> cells;
    for (const nlohmann::ordered_json& field : candidate) {
      std::string& cell = cells.emplace_back();
      for (const nlohmann::ordered_json& value :
           field) {  // A scalar iterates as a one-element array.
        cell += (cell.empty() ? "" : ", ") + (value.is_boolean()
                                                  ? value.get<bool>() ? "yes" : "no"
                                                  : fmt::format("{:.4g}", value.get<double>()));
      }
    }
    table.add(std::move(cells));
  }
  table.write(to);
}

}  // namespace gradmill::client
