// ROC, precision-recall and calibration curves, following the definitions of scikit-learn.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "ml/metrics/roc_auc.h"

namespace gradmill::ml {

struct CurvePoint {
  double x = 0;
  double y = 0;

  friend bool operator==(const CurvePoint&, const CurvePoint&) = default;
};

/// The one-vs-rest curves of a class. Each is sorted by x and has at most about 400 points. The
/// areas are computed from all thresholds.
struct ClassCurves {
  std::uint64_t positives = 0;
  std::vector<CurvePoint> roc{};               ///< True positive rate by false positive rate.
  std::vector<CurvePoint> precision_recall{};  ///< Precision by recall.
  /// The fraction of positives by mean probability, for the non-empty bins of width 0.1.
  std::vector<CurvePoint> calibration{};
  double auc = 0;
  double average_precision = 0;
};

/// Computes the curves from the probabilities predicted for positive and negative rows. If the
/// negatives are a sample, each stands for `negative_weight` rows. Throws Error(kInvalidInput) if
/// either kind of row is absent.
[[nodiscard]] ClassCurves class_curves(std::span<const WeightedScore> positives,
                                       std::span<const WeightedScore> negatives,
                                       double negative_weight);

}  // namespace gradmill::ml
