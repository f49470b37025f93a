// Evaluation metrics, named as in scikit-learn.
#pragma once

#include <array>
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "ml/objective.h"

namespace gradmill {

/// Finite values by name. A class's F1 score is named kF1Of followed by its label.
using Metrics = std::map<std::string, double>;
inline constexpr std::string_view kF1Of = "f1 of ";
/// A model's validation metrics include the tuned threshold at which they were measured.
inline constexpr const char* kThresholdKey = "threshold";
/// Models with more classes than this have no per-class scores.
inline constexpr std::size_t kClassesNamed = 1000;

/// A metric that can rank candidates, rounds and model versions.
struct Metric {
  std::string_view name;
  ml::Objective objective;
  bool higher_is_better = false;
  bool tunes_decision = false;  ///< Whether the most probable class is not the best prediction.

  /// Converts a value to a cost, for which lower is better.
  [[nodiscard]] constexpr double cost(double value) const {
    return higher_is_better ? -value : value;
  }
};

/// The first metric of each objective is its validation error.
inline constexpr std::array<Metric, 14> kMetrics = {{
    {"error", ml::Objective::kCrossEntropy},
    {"accuracy", ml::Objective::kCrossEntropy, true},
    {"balanced_accuracy", ml::Objective::kCrossEntropy, true, true},
    {"log_loss", ml::Objective::kCrossEntropy},
    {"auc", ml::Objective::kCrossEntropy, true},
    {"average_precision", ml::Objective::kCrossEntropy, true},
    {"f1", ml::Objective::kCrossEntropy, true, true},
    {"f1_macro", ml::Objective::kCrossEntropy, true, true},
    {"mcc", ml::Objective::kCrossEntropy, true, true},
    {"rmse", ml::Objective::kSquaredError},
    {"mae", ml::Objective::kSquaredError},
    {"r2", ml::Objective::kSquaredError, true},
    {"rmsle", ml::Objective::kSquaredError},
    {"mape", ml::Objective::kSquaredError},
}};

/// Looks up a metric; an empty name selects the validation error. Throws Error(kInvalidInput),
/// listing the valid names, if the objective has no such metric.
[[nodiscard]] const Metric& metric_by_name(std::string_view name, ml::Objective objective);

/// Returns the metric's value, or nullopt if it was not measured.
[[nodiscard]] std::optional<double> value_of(const Metric& metric, const Metrics& metrics);

/// Returns whether a metric of two classes depends on which class is positive.
[[nodiscard]] constexpr bool uses_positive_class(std::string_view metric) {
  return metric == "f1" || metric == "average_precision";
}

}  // namespace gradmill
