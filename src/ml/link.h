// Link functions for numeric targets, as in generalised linear models.
#pragma once

#include <array>
#include <cstdint>
#include <limits>
#include <string_view>

namespace gradmill::ml {

/// Each link is trained with its canonical loss, whose negative gradient is the target minus the
/// prediction. A network therefore estimates the mean, and needs no retransformation correction.
enum class Link : std::uint8_t {
  kIdentity,  ///< mean + deviation * z, with the squared error.
  kLog,       ///< mean * exp(z), with the Poisson deviance. For non-negative targets.
  kLogit,     ///< sigmoid(z), with the binary cross-entropy. For multi-label classification.
};
inline constexpr std::array<std::string_view, 3> kLinkNames = {"identity", "log", "logit"};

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
};

/// Returns the canonical loss of the output `z`. `target` is SampleRows::link_target().
[[nodiscard]] LinkLoss link_loss(Link link, double target, double z);

}  // namespace gradmill::ml
