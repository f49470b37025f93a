// Prediction intervals by normalised conformal regression (Papadopoulos et al. 2002).
//
// A held-out row's score on either side is its signed residual divided by its scale (difficulty.h).
// The scores are divided into bins of similar predicted value (Boström and Johansson 2020). Each
// bound is the row's scale times a quantile of its bin away from the prediction, so each side
// misses equally often. For a target that is never negative, the predicted value itself may be the
// scale of the lower side.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <vector>

#include "ml/ensemble/fit_record.h"
#include "model/formats/model_file.h"

namespace gradmill::evaluation {

/// The key of a model's metadata that holds the result of residual_quantiles().
inline constexpr const char* kResidualQuantilesKey = "residual_quantiles";

/// Returns whether models of `problem` have intervals: regressors of up to 100 targets.
[[nodiscard]] bool supports_intervals(const ml::Problem& problem);

/// Summarises predictions for held-out rows as JSON of at most 500 kB. With sample weights, a
/// coverage is a share of the weight. Returns an empty string without rows or unless
/// supports_intervals(). `scales` is [rows, targets], or empty if all are 1.
[[nodiscard]] std::string residual_quantiles(const ml::Problem& problem,
                                             const ml::HeldOut& held_out,
                                             std::span<const float> scales = {});

/// Returns the weighted pinball loss of each row's 90% interval for `target`, in row order. It
/// penalises both width and misses. The residuals must be finite.
[[nodiscard]] std::vector<double> interval_losses(const ml::Problem& problem,
                                                  const ml::HeldOut& held_out,
                                                  std::span<const float> scales,
                                                  std::size_t target);

struct Interval {
  double lower = 0;
  double upper = 0;
};

/// The intervals of one model at one coverage. Immutable and thread-safe.
class PredictionIntervals {
 public:
  /// `coverage` is rounded up to a whole percentage. Throws Error(kInvalidInput) if it is not in
  /// (0, 0.99], if the model is a classifier, or if the model has too few residuals.
  PredictionIntervals(const formats::ModelFile& model, double coverage);

  /// Returns the interval around the `predicted` value of the zero-based `target`, which it
  /// includes. The lower bound is not below the model's smallest possible prediction. Both bounds
  /// are NaN for NaN. `scales` are those of the row; see RowPrediction::scales.
  [[nodiscard]] Interval around(std::size_t target,
                                double predicted,
                                std::span<const float> scales) const;

 private:
  struct Bins {
    std::vector<double> edges;  // The smallest prediction of each bin except the first.
    bool is_relative = false;   // Whether the predicted value is the scale of the lower side.
    std::vector<Interval> distances{};  // From the prediction, for each bin and a scale of 1.
  };

  std::vector<Bins> targets_;
  double lowest_ = 0;
};

}  // namespace gradmill::evaluation
