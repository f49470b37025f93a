#include "ml/link.h"

#include <algorithm>
#include <cmath>

#include "ml/numerics/exact_math.h"

namespace gradmill::ml {
namespace {

double exact_sigmoid(double z) {
  const double odds = exact_exp(-std::abs(z));
  return (z >= 0 ? 1 : odds) / (1 + odds);
}

/// Keeps the logarithm of a target of zero finite.
constexpr double kTargetFloor = 1e-9;

double floored_log(double target) { return exact_log(std::max(target, kTargetFloor)); }

LinkLoss logistic_loss(double target, double z) {
  const double softplus = std::max(z, 0.0) + exact_log(1 + exact_exp(-std::abs(z)));
  const double mean = exact_sigmoid(z);
  return {softplus - target * z, target - mean, std::max(mean * (1 - mean), 1e-12)};
}

/// The pseudo-Huber loss.
LinkLoss absolute_loss(double residual, double smoothing) {
  const double size = std::sqrt(residual * residual + smoothing * smoothing);
  return {size - smoothing, residual / size, 1 / size};
}

// The following losses continue linearly beyond a bound, so that one outlier cannot overflow a
// step. The curvature of a deviance averages prediction and target, which limits a Newton step
// to 2.

LinkLoss poisson_loss(double target, double z) {
  const double bounded = std::clamp(z, -15.0, 9.0);
  const double mean = exact_exp(bounded);
  const double log_ratio = target > 0 ? exact_log(target) - z : 0;
  return {target * (log_ratio - 1) + mean * (1 + (z - bounded)),
          target - mean,
          (std::max(target, 0.0) + mean) / 2};
}

/// `residual` is log(target / prediction).
LinkLoss gamma_loss(double residual) {
  const double bounded = std::min(residual, 5.0);
  const double ratio = exact_exp(bounded);
  return {ratio * (1 + (residual - bounded)) - residual - 1, ratio - 1, (ratio + 1) / 2};
}

/// `residual` is log(target / prediction). The lower bound keeps a gradient for predictions that
/// are far too small, whose relative error is always nearly 1.
LinkLoss relative_loss(double residual) {
  constexpr double kSmoothing = 0.05;
  const double bounded = std::clamp(residual, -3.0, 3.0);
  const double ratio = exact_exp(-bounded);
  const LinkLoss absolute = absolute_loss(1 - ratio, kSmoothing);
  const double slope = ratio * absolute.negative_gradient;
  return {absolute.loss + slope * (residual - bounded),
          slope,
          ratio * absolute_loss(residual, kSmoothing).curvature};
}

}  // namespace

double log1p_scale(double mean, double deviation) {
  return exact_log(1 + std::max(deviation / (1 + std::abs(mean)), 1e-12));
}

double OutputTransform::apply(double z, double mean, double deviation) const {
  constexpr double kExponentMax = 700;
  if (!std::isfinite(z)) {
    return std::numeric_limits<double>::quiet_NaN();
  }
  double value = z * deviation + mean;
  if (link == Link::kLogit) {
    value = exact_sigmoid(z);
  } else if (link == Link::kLog1p) {
    value = (1 + mean) * exact_exp(std::min(z * log1p_scale(mean, deviation), kExponentMax)) - 1;
  } else if (is_exponential(link)) {
    value = mean * exact_exp(std::min(z, kExponentMax));
  }
  return std::min(std::max(value, lowest), highest);
}

LinkLoss link_loss(Link link, double target, double z) {
  constexpr double kSmoothing = 0.01;
  constexpr double kOutlier = 1e9;  // A larger loss would hide all others in a sum.
  switch (std::isfinite(z) ? link : Link::kIdentity) {
    case Link::kLog:
      return poisson_loss(target, z);
    case Link::kLogit:
      return logistic_loss(target, z);
    case Link::kGamma:
      return gamma_loss(floored_log(target) - z);
    case Link::kMedian:
      return absolute_loss(std::clamp(target, -kOutlier, kOutlier) - z, kSmoothing);
    case Link::kLogMedian:  // The median of the logarithm is the logarithm of the median.
      return absolute_loss(floored_log(std::min(target, kOutlier)) - z, kSmoothing);
    case Link::kRelative:
      return relative_loss(floored_log(target) - z);
    case Link::kIdentity:
    case Link::kLog1p:
      break;
  }
  return {(target - z) * (target - z) / 2, target - z};
}

}  // namespace gradmill::ml
