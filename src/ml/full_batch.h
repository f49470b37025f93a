// The course's rule, over whatever computes the gradient.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <span>
#include <stop_token>

#include "ml/flush_subnormals.h"
#include "ml/training_result.h"
#include "ml/training_rule.h"

namespace gradmill::ml {

/// The change of the summed loss of `rows` rows at which a task has settled. min_loss_change is
/// that of 1500 rows, as the course's shards have. Fewer rows have less loss and also take shorter
/// steps, so that the same mean gradient changes their loss by the square of their share. More rows
/// need a smaller eta, which leaves the share itself.
[[nodiscard]] inline double least_loss_change(const TrainingRule& rule, std::size_t rows) {
  const double share = static_cast<double>(rows) / 1500;
  return rule.min_loss_change * share * std::min(share, 1.0);
}

/// kGd on parameters of any layout: `pass` overwrites the descent and returns the loss, summed over
/// `rows` rows.
template <class T, class Pass>
[[nodiscard]] TrainingResult descend_full_batches(const TrainingRule& rule,
                                                  std::size_t rows,
                                                  std::span<T> parameters,
                                                  std::span<const T> descent,
                                                  const std::stop_token& stop,
                                                  const Pass& pass) {
  const FlushSubnormals flush;
  const T eta = static_cast<T>(rule.eta);
  const double least_change = least_loss_change(rule, rows);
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
    const bool settled =
        epoch > 0 && rule.min_loss_change > 0 && std::abs(result.loss - loss) <= least_change;
    result.loss = loss;
    if (settled) {
      break;
    }
    for (std::size_t k = 0; k < parameters.size(); ++k) {
      parameters[k] += eta * descent[k];
    }
    ++result.epochs;
    ++result.steps;
  }
  return result;
}

}  // namespace gradmill::ml
