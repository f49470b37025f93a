// Training of one ensemble member. Each member holds out one cross-validation fold.
#pragma once

#include <cstdint>
#include <string_view>

#include "ml/ensemble/fit_record.h"
#include "ml/ensemble/resumable_fit.h"
#include "ml/training_config.h"

namespace gradmill::ml {

/// One call of run_fit().
struct FitAttempt {
  FitRequest request;
  std::string_view checkpoint;  ///< Empty to start from the beginning.
  FitControl control;
};

/// Trains one network and selects an epoch on its held-out fold; see run_fit().
///
/// The best epoch has the lowest FoldMetrics::score. (The error rate is too coarse for this, and
/// the cross-entropy stops too early because a few confident mistakes dominate it.)
///
/// Without an input layout, every epoch is validated, the best one is kept, and training stops
/// after `rule.epochs / 3` epochs without improvement. With a layout, about 16 epochs are validated
/// and the schedule normally runs to its end; see early_stopping.h.
template <class T>
[[nodiscard]] FitResult train_member(const TrainingConfig& rule,
                                     const SampleRows<T>& samples,
                                     const FitAttempt& attempt);

}  // namespace gradmill::ml
