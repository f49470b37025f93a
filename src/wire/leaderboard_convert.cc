#include "wire/leaderboard_convert.h"

#include <nlohmann/json.hpp>

#include "wire/json.h"

namespace gradmill::wire {

Leaderboard to_wire(const gradmill::Leaderboard& board) {
  Leaderboard to;
  to.metric = board.metric;
  to.validation = board.validation;
  if (board.score) {
    to.__set_score(*board.score);
  }
  if (board.baseline) {
    to.__set_baseline(*board.baseline);
  }
  if (board.latency) {
    to.__set_latency(*board.latency);
  }
  if (board.unlimited_latency && board.loss_increase) {
    to.__set_unlimited_latency(*board.unlimited_latency);
    to.__set_loss_increase(*board.loss_increase);
  }
  for (const gradmill::LeaderboardEntry& entry : board.candidates) {
    LeaderboardEntry& row = to.candidates.emplace_back();
    row.candidate = static_cast<std::int32_t>(entry.candidate);
    row.learner = entry.learner;
    row.settings = entry.settings;
    row.weight = entry.weight;
    row.folds = static_cast<std::int32_t>(entry.folds);
    row.hyperparameters = entry.hyperparameters;
    if (entry.score) {
      row.__set_score(*entry.score);
    }
    if (entry.kept_epoch) {
      row.__set_kept_epoch(static_cast<std::int32_t>(*entry.kept_epoch));
    }
    if (entry.seconds) {
      row.__set_seconds(*entry.seconds);
    }
  }
  return to;
}

gradmill::Leaderboard from_wire(const Leaderboard& board) {
  // Both types have the same JSON form.
  return decode_leaderboard(
      to_json(board).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
}

}  // namespace gradmill::wire
