// The metric that the user has chosen, as a part of a fit's learning curve.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace gradmill::ml {

struct HeldOut;

/// Scores the epochs of a fit for display. It has no effect on the trained weights.
struct CurveMetric {
  /// A network is scored on a sample of its held-out rows, with at most this many outputs.
  static constexpr std::uint64_t kValuesMax = std::uint64_t{1} << 16U;

  std::uint32_t number = 0;          ///< The one-based position in kMetrics, or 0 for no metric.
  std::uint32_t positive_class = 1;  ///< See Decision.

  /// Returns no metric if `name` is empty or names the validation error, which every curve has.
  [[nodiscard]] static CurveMetric named(std::string_view name, std::uint32_t positive_class);

  explicit operator bool() const { return number > 0; }

  /// Scores logits or predicted values, without calibration or a tuned threshold. Returns nullopt
  /// if the metric is undefined for these rows, or if either is malformed.
  [[nodiscard]] std::optional<double> score(HeldOut held_out) const;
};

}  // namespace gradmill::ml
