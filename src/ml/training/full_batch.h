// Full-batch gradient descent, independent of the kernel that computes the gradient.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <span>
#include <stop_token>

#include "ml/numerics/flush_subnormals.h"
#include "ml/training/training_result.h"
#include "ml/training_config.h"

namespace gradmill::ml {

/// Returns the convergence tolerance for a loss summed over `rows` rows:
///   rule.min_loss_change * s * min(s, 1), where s = rows / 1500.
///
/// 1500 rows is the shard size of the letters dataset. Below that size the scaling is quadratic,
/// because both the loss and the gradient descent update shrink with the row count. Above it the
/// scaling is linear, because more rows need a lower learning rate.
[[nodiscard]] inline double convergence_tolerance(const TrainingConfig& rule, std::size_t rows) {
  const double share = static_cast<double>(rows) / 1500;
  return rule.min_loss_change * share * std::min(share, 1.0);
}

/// Runs full-batch gradient descent on `parameters` until the loss converges or `rule.epochs` is
/// reached. `pass()` must fill `negative_gradient`, in the same layout as `parameters`, and return
/// the loss summed over `rows` rows.
template <class T, class Pass>
[[nodiscard]] TrainingResult full_batch_gradient_descent(const TrainingConfig& rule,
                                                         std::size_t rows,
                                                         std::span<T> parameters,
                                                         std::span<const T> negative_gradient,
                                                         const std::stop_token& stop,
                                                         const Pass& pass) {
  const FlushSubnormals flush;
  const T learning_rate = static_cast<T>(rule.learning_rate);
  const double tolerance = convergence_tolerance(rule, rows);
  TrainingResult result;
  for (std::uint32_t epoch = 0; epoch < rule.epochs; ++epoch) {
    if (stop.stop_requested()) {
      result.cancelled = true;
      return result;
    }
    const double loss = pass();
    if (!std::isfinite(loss)) {
      result.diverged = true;
      return result;
    }
    const bool converged =
        epoch > 0 && rule.min_loss_change > 0 && std::abs(result.loss - loss) <= tolerance;
    result.loss = loss;
    if (converged) {
      break;
    }
    for (std::size_t k = 0; k < parameters.size(); ++k) {
      parameters[k] += learning_rate * negative_gradient[k];
    }
    ++result.epochs;
    ++result.steps;
  }
  return result;
}

}  // namespace gradmill::ml
