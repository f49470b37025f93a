// Evaluates a network on its held-out cross-validation fold.
#pragma once

#include <cstdint>

#include "ml/gradient_kernel.h"

namespace gradmill::ml {

/// A cross-validation fold: a row is held out if its index modulo `fold_count` equals `first`.
struct Fold {
  std::uint32_t first = 0;
  std::uint32_t fold_count = 2;  ///< The number of folds.
  /// The maximum number of training rows. Larger training sets are subsampled evenly.
  std::uint32_t rows_max = UINT32_MAX;
};

/// Lower is better for all of these. They are not finite if the network's outputs overflow.
struct FoldMetrics {
  double loss = 0;  ///< The weighted sum of the label-smoothed cross-entropy or the squared error.
  /// The weighted Brier score, or the weighted mean squared error of the standardised targets.
  double score = 0;
  double error = 0;  ///< See EpochMetrics::validation_error.
};

/// Evaluates `parameters`, which are in the layout of `kernel`, on the rows that `fold` holds out.
template <class T>
[[nodiscard]] FoldMetrics evaluate_fold(const TrainingRule& rule,
                                        const SampleRows<T>& samples,
                                        const Fold& fold,
                                        GradientKernel<T>& kernel,
                                        const T* parameters);

}  // namespace gradmill::ml
