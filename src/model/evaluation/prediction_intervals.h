// Prediction intervals by Mondrian conformal regression (Boström and Johansson 2020).
//
// The held-out rows are divided into bins of similar predicted value. An interval's half-width is a
// quantile of the absolute residuals in its bin, so it grows where the model is less accurate.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "ml/ensemble/fit_record.h"
#include "model/formats/model_file.h"

namespace gradmill::evaluation {

/// The key of a model's metadata that holds the result of residual_quantiles().
inline constexpr const char* kResidualQuantilesKey = "residual_quantiles";

/// Returns whether models of `problem` have intervals: regressors of up to 100 targets.
[[nodiscard]] bool supports_intervals(const ml::Problem& problem);

/// Summarises predictions for held-out rows as JSON of at most 250 kB. With sample weights, a
/// coverage is a share of the weight. Returns an empty string without rows or unless
/// supports_intervals().
[[nodiscard]] std::string residual_quantiles(const ml::Problem& problem,
                                             const ml::HeldOut& held_out);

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

  /// Returns the interval around the `predicted` value of the zero-based `target`. The lower bound
  /// is not below the model's smallest possible prediction. Both bounds are NaN for NaN.
  [[nodiscard]] Interval around(std::size_t target, double predicted) const;

 private:
  struct Bins {
    std::vector<double> edges;        // The smallest prediction of each bin except the first.
    std::vector<double> half_widths;  // One per bin.
  };

  std::vector<Bins> targets_;
  double lowest_ = 0;
};

}  // namespace gradmill::evaluation
