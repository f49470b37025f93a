// How a classifier turns probabilities into a class.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

namespace gradmill::ml {

/// Predicts the class with the largest product of probability and factor. The logarithms of the
/// factors are class offsets; for two classes, they amount to a threshold.
struct Decision {
  std::uint32_t positive_class = 1;  ///< 0 or 1. It matters only for two classes.
  std::vector<double> factors{};     ///< Positive. If empty, the most probable class is predicted.

  [[nodiscard]] bool is_tuned() const { return !factors.empty(); }

  /// Returns the probability above which the positive class is predicted, if that was tuned.
  [[nodiscard]] std::optional<double> threshold() const {
    return factors.size() == 2
               ? std::optional(factors[1 - positive_class] / (factors[0] + factors[1]))
               : std::nullopt;
  }

  /// Returns the predicted class. Ties go to the earlier class.
  [[nodiscard]] std::uint32_t choose(std::span<const double> probabilities) const {
    const auto score = [&](std::uint32_t k) {
      return probabilities[k] * (is_tuned() ? factors[k] : 1);
    };
    std::uint32_t best = 0;
    for (std::uint32_t k = 1; k < probabilities.size(); ++k) {
      best = score(k) > score(best) ? k : best;
    }
    return best;
  }
};

}  // namespace gradmill::ml
