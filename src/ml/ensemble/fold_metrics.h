// Evaluates a network on its held-out cross-validation fold.
#pragma once

#include <cstdint>
#include <span>

#include "ml/ensemble/fit_record.h"
#include "ml/gradient/gradient_kernel.h"

namespace gradmill::ml {

/// Lower is better for all of these. They are not finite if the network's outputs overflow.
struct FoldMetrics {
  /// The weighted sum of the label-smoothed cross-entropy, or of the link's deviance.
  double loss = 0;
  /// The weighted Brier score, or the weighted mean squared error of the standardised targets.
  /// Links that are meant to discount large errors have their mean deviance instead.
  double squares = 0;
  double score = 0;  ///< Ranks epochs: the mean deviance for the log link, otherwise `squares`.
  double error = 0;  ///< See EpochMetrics::validation_error.
  std::uint64_t rows = 0;
  double weight = 0;  ///< The sum of the rows' weights.
};

/// Combines the metrics of disjoint sets of rows.
[[nodiscard]] FoldMetrics pooled_metrics(std::span<const FoldMetrics> parts, Objective objective);

/// Returns the relative difference of two losses on `rows` held-out rows that may be noise.
[[nodiscard]] double noise_margin(std::uint64_t rows);

/// Evaluates `parameters`, which are in the layout of `kernel`, on the held-out `rows`.
template <class T>
[[nodiscard]] FoldMetrics evaluate_fold(const TrainingConfig& rule,
                                        const SampleRows<T>& samples,
                                        std::span<const std::uint32_t> rows,
                                        GradientKernel<T>& kernel,
                                        const T* parameters);

/// Predicts the held-out `rows`, or as many of them as give `values_max` outputs.
template <class T>
[[nodiscard]] HeldOut predict_fold(const TrainingConfig& rule,
                                   const SampleRows<T>& samples,
                                   std::span<const std::uint32_t> rows,
                                   GradientKernel<T>& kernel,
                                   const T* parameters,
                                   std::uint64_t values_max = kHeldOutValuesMax);

}  // namespace gradmill::ml
