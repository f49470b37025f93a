// Training of one ensemble member. Each member holds out one cross-validation fold.
#pragma once

#include <cstdint>
#include <string_view>

#include "ml/fold_metrics.h"
#include "ml/resumable_fit.h"
#include "ml/training_rule.h"

namespace gradmill::ml {

/// One call of run_fit().
struct FitAttempt {
  std::uint32_t fit = 0;
  std::string_view checkpoint;  ///< Empty to start from the beginning.
  FitControl control;
};

struct FoldResult {
  /// Describes the best epoch: `training.loss` is its validation loss, and `training.delta` holds
  /// its full parameters rather than an update.
  FitResult fit;
  double score = 0;  ///< FoldMetrics::score at the best epoch.
};

/// Returns a copy of the training configuration `rule` with a distinct random seed for the given
/// ensemble member.
[[nodiscard]] TrainingRule member_rule(TrainingRule rule, std::uint32_t member);

/// Trains one network from the parameters `start`, with early stopping on the held-out `fold`.
///
/// Returns the epoch with the lowest validation Brier score or, for regression, mean squared error.
/// (The error rate is too coarse for this, and the cross-entropy stops too early because a few
/// confident mistakes dominate it.) Training stops after `rule.epochs / 3` epochs without
/// improvement. If cancelled, it returns the best epoch so far, if any. There must be at least as
/// many samples as folds. Yields and resumes as described for run_fit().
template <class T>
[[nodiscard]] FoldResult train_member(const TrainingRule& rule,
                                      const SampleRows<T>& samples,
                                      std::string_view start,
                                      const Fold& fold,
                                      const FitAttempt& attempt);

}  // namespace gradmill::ml
