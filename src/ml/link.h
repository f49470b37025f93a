// Link functions for numeric targets, as in generalised linear models.
#pragma once

#include <array>
#include <cstdint>
#include <limits>
#include <string_view>

namespace gradmill::ml {

/// How an output z becomes a prediction, and the loss that trains it. The first four estimate the
/// mean, and need no retransformation correction. Absolute errors are smoothed near zero.
enum class Link : std::uint8_t {
  kIdentity,  ///< mean + deviation * z, with the squared error.
  kLog,       ///< mean * exp(z), with the Poisson deviance.
  kLogit,     ///< sigmoid(z), with the binary cross-entropy. For multi-label classification.
  kGamma,   ///< Like kLog, with the gamma deviance, in which small targets count as much as large.
  kMedian,  ///< Like kIdentity, with the absolute error.
  kLogMedian,  ///< Like kLog, with the absolute error.
  kRelative,   ///< Like kLog, with the absolute error divided by the target.
  kLog1p,      ///< (1 + mean) * exp(log1p_scale() * z) - 1, with the squared error of z.
};
inline constexpr std::array<std::string_view, 8> kLinkNames = {
    "identity", "log", "logit", "gamma", "median", "log-median", "relative", "log1p"};

/// Returns whether predictions grow exponentially in z. Such a link needs non-negative targets.
[[nodiscard]] constexpr bool is_exponential(Link link) {
  return link != Link::kIdentity && link != Link::kLogit && link != Link::kMedian;
}

/// Returns whether `link` estimates a median, so that outliers must not affect the targets' scale.
[[nodiscard]] constexpr bool has_absolute_loss(Link link) {
  return link == Link::kMedian || link == Link::kLogMedian || link == Link::kRelative;
}

/// Approximates the standard deviation of log(1 + target) from the target's own moments.
[[nodiscard]] double log1p_scale(double mean, double deviation);

/// Converts a network's outputs to predictions. Softmax classifiers do not use it.
struct OutputTransform {
  Link link = Link::kIdentity;
  double lowest = std::numeric_limits<double>::lowest();
  double highest = std::numeric_limits<double>::max();

  /// Returns the prediction for the output `z`, within [lowest, highest], given the target's mean
  /// and deviation. Returns NaN unless `z` is finite. Bit-identical on every machine.
  [[nodiscard]] double apply(double z, double mean, double deviation) const;

  friend bool operator==(const OutputTransform&, const OutputTransform&) = default;
};

struct LinkLoss {
  double loss = 0;  ///< Half the deviance. Not finite unless the output is.
  double negative_gradient = 0;
  /// A positive weight for Newton steps in z: an estimate of the expected second derivative or, for
  /// an absolute error, the weight of iteratively reweighted least squares.
  double curvature = 1;
};

/// Returns the loss of the output `z`. `target` is SampleRows::link_target().
[[nodiscard]] LinkLoss link_loss(Link link, double target, double z);

}  // namespace gradmill::ml
