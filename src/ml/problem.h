// The prediction task that all members of a model share.
#pragma once

#include <cstdint>
#include <limits>

#include "ml/objective.h"
#include "ml/standardization.h"

namespace gradmill::ml {

struct TrainingConfig;

/// The inputs and outputs of a model, whatever its learners are.
struct Problem {
  Objective objective = Objective::kCrossEntropy;
  std::uint32_t row_width = 0;  ///< The number of values in an encoded row.
  std::uint32_t outputs = 0;    ///< The number of classes, or of targets.
  /// Whether the targets are 0 or 1, and the outputs their probabilities. Needs kSquaredError.
  bool is_multi_label = false;
  /// The lower bound of the targets, at which prediction intervals are cut off.
  double target_min = std::numeric_limits<double>::lowest();
  /// Empty, or the statistics of the row's values followed by those of the targets.
  Standardization standardization{};

  /// Returns the number of classes, or 0 for regression.
  [[nodiscard]] std::uint32_t class_count() const { return has_classes(objective) ? outputs : 0; }
  /// Returns the number of regression targets, or 0 for classification.
  [[nodiscard]] std::uint32_t target_count() const { return outputs - class_count(); }

  friend bool operator==(const Problem&, const Problem&) = default;
};

/// Returns the problem that a network trained with `config` solves.
[[nodiscard]] Problem problem_of(const TrainingConfig& config);

}  // namespace gradmill::ml
