// The progress of a fit: the training of one ensemble member.
#pragma once

#include <cmath>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "base/fields.h"
#include "ml/ensemble/training_log.h"

namespace gradmill::ml {

/// One point of a learning curve. All values are finite.
struct EpochMetrics {
  std::uint32_t epoch = 0;   ///< One-based.
  double training_loss = 0;  ///< The mean per row over the epoch's batches.
  /// The misclassification rate on the held-out fold, or the RMSE in the target's units.
  double validation_error = 0;
  // Only image networks measure the next two values.
  std::optional<double> validation_loss{};  ///< The mean per held-out row.
  std::optional<double> training_error{};  ///< The misclassification rate over the epoch's batches.
  std::optional<double> score{};           ///< The value of the fit's CurveMetric, if it has one.

  /// Checks a point from an untrusted source.
  [[nodiscard]] bool is_finite() const {
    return std::isfinite(training_loss) && std::isfinite(validation_error) &&
           std::isfinite(validation_loss.value_or(0)) &&
           std::isfinite(training_error.value_or(0)) && std::isfinite(score.value_or(0));
  }

  friend bool operator==(const EpochMetrics&, const EpochMetrics&) = default;
};

auto as_tuple(MaybeConst<EpochMetrics> auto& point) {
  return std::tie(point.epoch,
                  point.training_loss,
                  point.validation_error,
                  point.validation_loss,
                  point.training_error,
                  point.score);
}

/// The curve of a fit with more validations than this has every n-th.
inline constexpr std::size_t kCurvePointsMax = 512;

struct FitProgress {
  double fraction = 0;  ///< Completed steps over planned steps. Early stopping may end below 1.
  std::vector<EpochMetrics> curve{};  ///< From the first epoch on, also after resuming.
  TrainingLog log{};                  ///< Only image networks keep one.
};

}  // namespace gradmill::ml
