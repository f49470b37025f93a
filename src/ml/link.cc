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

}  // namespace

double OutputTransform::apply(double z, double mean, double deviation) const {
  constexpr double kExponentMax = 700;
  if (!std::isfinite(z)) {
    return std::numeric_limits<double>::quiet_NaN();
  }
  const double value = link == Link::kIdentity ? z * deviation + mean
                       : link == Link::kLog    ? mean * exact_exp(std::min(z, kExponentMax))
                                               : exact_sigmoid(z);
  return std::min(std::max(value, lowest), highest);
}

LinkLoss link_loss(Link link, double target, double z) {
  if (link == Link::kIdentity || !std::isfinite(z)) {
    return {(target - z) * (target - z) / 2, target - z};
  }
  if (link == Link::kLogit) {
    const double softplus = std::max(z, 0.0) + exact_log(1 + exact_exp(-std::abs(z)));
    return {softplus - target * z, target - exact_sigmoid(z)};
  }
  // Beyond these bounds the loss continues linearly, so that one outlier cannot overflow a step.
  const double bounded = std::clamp(z, -15.0, 9.0);
  const double mean = exact_exp(bounded);
  const double log_ratio = target > 0 ? exact_log(target) - z : 0;
  return {target * (log_ratio - 1) + mean * (1 + (z - bounded)), target - mean};
}

}  // namespace gradmill::ml
