// Training of one ensemble member. Each member holds out one cross-validation fold.
#pragma once

#include <cstdint>
#include <stop_token>
#include <string_view>

#include "ml/batch_trainer.h"
#include "ml/training_result.h"
#include "ml/training_rule.h"

namespace gradmill::ml {

/// A cross-validation fold: a row is held out if its index modulo `fold_count` equals `first`.
struct Fold {
  std::uint32_t first = 0;
  std::uint32_t fold_count = 2;  ///< The number of folds.
  /// The maximum number of training rows. Larger training sets are subsampled evenly.
  std::uint32_t rows_max = UINT32_MAX;
};

struct FoldResult {
  /// The result of training with early stopping: the best epoch and its validation loss. Its
  /// `delta` field holds that epoch's full parameters rather than an update.
  TrainingResult training;
  /// The validation score at the best epoch; lower is better. It is the Brier score for
  /// classification, and the mean squared error of the standardised targets for regression.
  double score = 0;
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
/// many samples as folds.
template <class T>
[[nodiscard]] FoldResult train_member(const TrainingRule& rule,
                                      const SampleRows<T>& samples,
                                      std::string_view start,
                                      const Fold& fold,
                                      int threads,
                                      const std::stop_token& stop);

}  // namespace gradmill::ml
