#include "client/report/candidate_table.h"

#include <algorithm>
#include <cctype>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include <fmt/core.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/plain_text.h"
#include "client/report/formatting.h"
#include "client/report/table.h"
#include "ml/ensemble/portfolio.h"
#include "model/evaluation/leaderboard.h"

namespace gradmill::client {

nlohmann::ordered_json candidates_to_json(const JobSpecification& job,
                                          const std::vector<wire::RoundReport>& rounds) {
  if (job.ensemble() == nullptr || job.ensemble()->portfolio.search == 0) {
    return nlohmann::ordered_json::array();
  }
  const ml::Portfolio& portfolio = job.ensemble()->portfolio;
  struct Fits {
    std::vector<double> scores;
    std::uint32_t members = 0;
  };
  const std::size_t pilots =
      portfolio.is_temporal ? 1 : std::min(portfolio.pilot_folds, portfolio.members());
  std::map<std::int32_t, Fits> by_candidate;
  for (const wire::RoundReport& round : rounds) {
    if (round.tasks.empty() || round.tasks.front().candidate < 1) {
      continue;
    }
    Fits& fits = by_candidate[round.tasks.front().candidate];
    // Losses are not comparable between link functions, but validation errors are.
    const std::vector<wire::EpochMetrics>& curve = round.tasks.front().curve;
    const auto best = std::ranges::min_element(curve, {}, &wire::EpochMetrics::validation_error);
    if (fits.scores.size() < pilots && best != curve.end()) {
      fits.scores.push_back(best->validation_error);
    }
    fits.members += round.__isset.validation_error ? 1U : 0U;
  }
  auto all = nlohmann::ordered_json::array();
  for (const auto& [number, fits] : by_candidate) {
    all.push_back({{"candidate", number}});
    if (const ml::LearnerPtr learner =
            portfolio.candidate(static_cast<std::uint32_t>(number - 1))) {
      all.back().update(learner->summary());
    }
    all.back().update({{"scores", fits.scores}, {"chosen", fits.members >= portfolio.members()}});
  }
  return all;
}

void write_candidates(std::ostream& to, const nlohmann::ordered_json& candidates) {
  constexpr int kDigits = 4;
  Table table = {{"CANDIDATE", Table::Align::kRight}, {"FOLD ERRORS"}, {"CHOSEN"}, {"SETTINGS"}};
  for (const nlohmann::ordered_json& candidate : candidates) {
    std::vector<std::string> settings;
    for (const auto& [name, value] : candidate.items()) {
      if (name != "candidate" && name != "scores" && name != "chosen") {
        settings.push_back(name + '=' + evaluation::setting_text(value, kDigits));
      }
    }
    table.add({candidate.at("candidate").dump(),
               evaluation::setting_text(candidate.at("scores"), kDigits),
               candidate.at("chosen") == true ? "yes" : "no",
               fmt::to_string(fmt::join(settings, " "))});
  }
  table.write(to);
}

void write_leaderboard(std::ostream& to, const wire::Leaderboard& board, std::size_t rows_max) {
  constexpr auto kRight = Table::Align::kRight;
  std::string metric = plain_line(board.metric);
  std::ranges::transform(
      metric, metric.begin(), [](unsigned char c) { return static_cast<char>(std::toupper(c)); });
  Table table = {{"CANDIDATE"},
                 {metric, kRight},
                 {"WEIGHT", kRight},
                 {"TIME", kRight},
                 {"FOLDS", kRight},
                 {"KEPT EPOCH", kRight},
                 {"SETTINGS"}};
  const std::size_t rows = std::min(rows_max, board.candidates.size());
  for (const wire::LeaderboardEntry& entry : std::span(board.candidates).first(rows)) {
    table.add({fmt::format("{} {}", entry.learner, entry.candidate),
               entry.__isset.score ? score_text(entry.score) : "",
               fmt::format("{:.0f} %", 100 * entry.weight),
               entry.__isset.seconds ? elapsed_text(entry.seconds) : "",
               std::to_string(entry.folds),
               entry.__isset.kept_epoch ? std::to_string(entry.kept_epoch) : "",
               entry.settings});
  }
  table.omit_empty_columns();
  table.write(to);
  if (rows < board.candidates.size()) {
    to << "model show lists " << board.candidates.size() - rows << " more\n";
  }
}

std::string verdict_text(const wire::Leaderboard& board) {
  if (!board.__isset.score) {
    return "";
  }
  return board.metric + ' ' + score_text(board.score) +
         (board.validation.empty() ? "" : " (" + board.validation + ')') +
         (board.__isset.baseline ? "; a constant prediction scores " + score_text(board.baseline)
                                 : "");
}

}  // namespace gradmill::client
