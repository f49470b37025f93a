#include "client/report/candidate_table.h"

#include <algorithm>
#include <cctype>
#include <cmath>
#include <cstddef>
#include <string>

#include <fmt/core.h>

#include "base/plain_text.h"
#include "client/report/formatting.h"
#include "client/report/table.h"
#include "ml/metrics/metric.h"

namespace gradmill::client {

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

std::string latency_text(const wire::Leaderboard& board) {
  if (!board.__isset.latency) {
    return "";
  }
  std::string text = fmt::format("about {:.0f}us per row", std::ceil(board.latency * 1e6));
  if (board.__isset.loss_increase) {
    const bool is_regression = std::ranges::any_of(kMetrics, [&](const Metric& metric) {
      return metric.name == board.metric && !ml::has_classes(metric.objective);
    });
    text += fmt::format(" instead of {:.0f}us; the limit raises the {} by about {:.1f} %",
                        std::ceil(board.unlimited_latency * 1e6),
                        is_regression ? "rmse" : "log_loss",
                        100 * board.loss_increase);
  }
  return text;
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
