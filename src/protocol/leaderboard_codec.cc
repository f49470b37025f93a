#include "protocol/leaderboard_codec.h"

#include "base/json_codec.h"

namespace gradmill {

void visit_fields(MaybeConst<LeaderboardEntry> auto& entry, const auto& field) {
  field("candidate", entry.candidate);
  field("learner", entry.learner);
  field("settings", entry.settings);
  field("score", entry.score);
  field("weight", entry.weight);
  field("folds", entry.folds);
  field("kept_epoch", entry.kept_epoch);
  field("seconds", entry.seconds);
  field("hyperparameters", entry.hyperparameters);
}

void visit_fields(MaybeConst<Leaderboard> auto& board, const auto& field) {
  field("metric", board.metric);
  field("validation", board.validation);
  field("score", board.score);
  field("baseline", board.baseline);
  field("candidates", board.candidates);
  field("latency", board.latency);
  field("unlimited_latency", board.unlimited_latency);
  field("loss_increase", board.loss_increase);
}

std::string encode_leaderboard(const Leaderboard& board) {
  return board.candidates.empty() ? "" : encode_json(board);
}

Leaderboard decode_leaderboard(std::string_view text) try {
  if (text.empty() || text.size() > kLeaderboardBytesMax) {
    return {};
  }
  auto board = decode_json<Leaderboard>(text);
  board.candidates.resize(std::min(board.candidates.size(), kLeaderboardEntriesMax));
  return board;
} catch (const Error&) {
  return {};
}

}  // namespace gradmill
