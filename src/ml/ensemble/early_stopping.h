// Decides from a fit's validation results which epoch it keeps and when it stops.
#pragma once

#include <cmath>

#include "ml/ensemble/fit_checkpoint.h"
#include "ml/ensemble/fold_metrics.h"

namespace gradmill::ml {

/// Makes `epoch` the best of `state`.
inline void set_best_epoch(FitState& state, std::uint32_t epoch, const FoldMetrics& metrics) {
  state.best_epoch = epoch;
  state.best_score = metrics.score;
  state.best_squares = metrics.squares;
  state.best_loss = metrics.loss;
}

/// Returns whether the annealed last epoch is kept, because the best one's lead may be noise.
[[nodiscard]] inline bool keeps_last_epoch(const FitState& state, const FoldMetrics& last) {
  return std::isfinite(last.loss) &&
         last.squares <= (1 + noise_margin(last.rows)) * state.best_squares;
}

/// Returns whether the rest of the schedule is unlikely to help: after half of it, the held-out
/// loss has not improved for two epochs and is clearly above its best value, while the mean
/// `training_loss` is clearly below. A high learning rate would raise both. Small folds are too
/// noisy for this test.
[[nodiscard]] inline bool is_overfitting(const TrainingConfig& rule,
                                         const FitState& state,
                                         std::uint32_t epoch,
                                         const FoldMetrics& latest,
                                         double training_loss) {
  constexpr std::uint64_t kRowsMin = 10'000;
  // A wrong stop loses the annealing, whereas a right one only saves time.
  const double margin = 3 * noise_margin(latest.rows);
  // The training loss of a regression is half the deviance.
  const double comparable = training_loss * latest.weight * (has_classes(rule.objective) ? 1 : 2);
  return latest.rows >= kRowsMin && 2 * epoch > rule.epochs && epoch >= state.best_epoch + 2 &&
         latest.score > (1 + margin) * state.best_score &&
         comparable < (1 - margin) * state.best_loss;
}

}  // namespace gradmill::ml
