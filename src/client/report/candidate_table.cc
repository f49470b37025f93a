#include "client/report/candidate_table.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include <fmt/core.h>

#include "client/report/formatting.h"
#include "client/report/table.h"
#include "ml/search.h"

namespace gradmill::client {

nlohmann::ordered_json candidates_to_json(const ml::TrainingRule& rule,
                                          const std::vector<wire::RoundReport>& rounds) {
  std::vector<double> scores;
  for (std::size_t n = 0;
       n < std::min<std::size_t>(rounds.size(), ml::trial_count(rule)) && !rounds[n].tasks.empty();
       ++n) {
    scores.push_back(rounds[n].tasks.front().loss);
  }
  auto all = nlohmann::ordered_json::array();
  for (std::uint32_t n = 0; n < rule.search; ++n) {
    const ml::Candidate candidate = ml::candidate_of(rule, n);
    const ml::TrainingRule& own = candidate.rule;
    nlohmann::ordered_json& one = all[n];
    one["candidate"] = n + 1;
    one["hidden"] = std::vector(own.topology.units.begin() + 1, own.topology.units.end() - 1);
    one["bins"] = candidate.uses_bins;
    one["eta"] = own.learning_rate;
    one["dropout"] = own.dropout;
    one["weight_decay"] = own.weight_decay;
    one["label_smoothing"] = own.label_smoothing;
    one["smooth_start"] = own.smooth_start;
    one["scores"] = n < scores.size() ? std::vector{scores[n]} : std::vector<double>();
    one["chosen"] = false;
  }
  for (std::size_t n = rule.search; n < scores.size(); ++n) {
    all[ml::second_rung(rule, scores)[n - rule.search]]["scores"].push_back(scores[n]);
  }
  if (rule.search > 0 && scores.size() == ml::trial_count(rule)) {
    for (const std::uint32_t n : ml::finalists(rule, scores)) {
      all[n]["chosen"] = true;
    }
  }
  return all;
}

void write_candidates(std::ostream& to, const nlohmann::ordered_json& candidates) {
  Table table = {{"CANDIDATE", Table::Align::kRight},
                 {"HIDDEN"},
                 {"BINS"},
                 {"LEARNING RATE"},
                 {"DROPOUT"},
                 {"DECAY"},
                 {"SMOOTHING"},
                 {"SMOOTH START"},
                 {"SCORES"},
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
