// One network of an ensemble: bagging over the folds of a cross-validation.
#pragma once

#include <cstdint>
#include <stop_token>
#include <string_view>

#include "ml/batch_trainer.h"
#include "ml/training_result.h"
#include "ml/training_rule.h"

namespace gradmill::ml {

/// Which rows a network does not learn from, and is measured on.
struct Fold {
  std::uint32_t first = 0;
  std::uint32_t apart = 2;              ///< From one of them to the next: the number of folds.
  std::uint32_t rows_max = UINT32_MAX;  ///< Of the others it learns from an even sample of so many.
};

struct FoldResult {
  /// Its delta is the parameters themselves, after the epoch that `epochs` and `loss` tell.
  TrainingResult training;
  /// Then, on the fold: the Brier score, or the mean squared error of the standardized targets.
  double score = 0;
};

/// The ensemble's rule with a seed of the member's own.
[[nodiscard]] TrainingRule rule_of_member(TrainingRule rule, std::uint32_t member);

/// Trains one network from `start`, and keeps the epoch of the lowest loss on its fold; the error
/// would take fewer values, and flatter. It ends once a third of all epochs brought nothing better.
/// A cancelled one has the best so far, if any. There are no fewer samples than folds.
template <class T>
[[nodiscard]] FoldResult train_member(const TrainingRule& rule,
                                      const SampleRows<T>& samples,
                                      std::string_view start,
                                      const Fold& fold,
                                      int threads,
                                      const std::stop_token& stop);

}  // namespace gradmill::ml
