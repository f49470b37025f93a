// What training has tried, and what it has kept.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace gradmill {

/// A candidate: one learning algorithm with its hyperparameters.
struct LeaderboardEntry {
  std::uint32_t candidate = 0;  ///< Its number within the job, from 1.
  std::string learner{};        ///< Such as "mlp" or "trees".
  std::string settings{};       ///< Its main hyperparameters, rounded for display.
  /// Leaderboard::metric on the rows that were held out in its `folds`.
  std::optional<double> score{};
  double weight = 0;        ///< Its share of the model; 0 if it was dropped.
  std::uint32_t folds = 0;  ///< Weak candidates are dropped after a few folds.
  /// The epoch or boosting round that its fits kept, on average. 0 denotes a frozen backbone.
  std::optional<std::uint32_t> kept_epoch{};
  /// The time of all its fits. Model files are reproducible, so they do not record it.
  std::optional<double> seconds{};
  std::map<std::string, std::string> hyperparameters{};  ///< In full precision.
};

/// The score of a model beside those of a baseline and of its candidates.
struct Leaderboard {
  std::string metric{};  ///< The chosen metric; by default, "log_loss" or "rmse".
  /// How `score` was measured: "cross-validated", "out-of-time", or empty for a validation set.
  std::string validation{};
  std::optional<double> score{};
  std::optional<double> baseline{};  ///< The score of a constant prediction.
  /// The 32 leading candidates, by weight, folds and score. Empty if they were not recorded.
  std::vector<LeaderboardEntry> candidates{};
  /// The estimated seconds that an ensemble needs to predict one row of a table on one core.
  std::optional<double> latency{};
  /// With the option max_latency, the latency that the model would have without it.
  std::optional<double> unlimited_latency{};
  /// With the option max_latency, its estimated cost: 0.05 means a 5 % higher log loss or RMSE.
  std::optional<double> loss_increase{};
};

}  // namespace gradmill
