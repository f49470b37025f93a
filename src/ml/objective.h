// Training objectives. Each kernel implements the losses in its own
// memory layout: see kernel/sample_softmax.h, squared_error.h, eigen_gradient.cc and
// gradient_reference.cc.
#pragma once

#include <array>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "ml/standardization.h"
#include "ml/topology.h"

namespace gradmill::ml {

/// The loss that training minimises. It also determines the validation metric.
enum class Objective {
  kCrossEntropy,  ///< Classification: softmax cross-entropy. The metric is the error rate.
  kSquaredError,  ///< Regression: half the squared error. The metric is the RMSE.
};

/// The name of each objective, indexed by Objective.
inline constexpr std::array<std::string_view, 2> kObjectiveNames = {"cross-entropy",
                                                                    "squared-error"};

[[nodiscard]] constexpr std::string_view name_of(Objective objective) {
  return kObjectiveNames[static_cast<std::size_t>(objective)];
}

/// Returns true for classification and false for regression.
[[nodiscard]] constexpr bool has_classes(Objective objective) {
  return objective == Objective::kCrossEntropy;
}

/// Returns the number of regression targets per row, or 0 for classification.
[[nodiscard]] inline std::uint32_t regression_target_count(Objective objective,
                                                           const Topology& topology) {
  return has_classes(objective) ? 0 : topology.outputs();
}

/// Returns the number of columns to standardise: features plus regression targets.
[[nodiscard]] inline std::size_t columns_of(Objective objective,
                                            const Topology& topology,
                                            std::uint32_t row_width) {
  return std::size_t{row_width} + regression_target_count(objective, topology);
}

}  // namespace gradmill::ml
