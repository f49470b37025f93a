// How good a model is, by the names that scikit-learn has for it.
#pragma once

#include <array>
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "ml/objective.h"

namespace gradmill {

/// Values by name, all finite. The F1 score of a class is called kF1Of and its label.
using Metrics = std::map<std::string, double>;
inline constexpr std::string_view kF1Of = "f1 of ";
/// Of more classes, none has a score of its own.
inline constexpr std::size_t kClassesNamed = 1000;

/// One that can decide which round or version is the better.
struct Metric {
  std::string_view name;
  ml::Objective objective;
  bool higher_is_better = false;

  /// The lower, the better.
  [[nodiscard]] constexpr double cost(double value) const {
    return higher_is_better ? -value : value;
  }
};

/// The first of each objective is what is called the validation error.
inline constexpr std::array<Metric, 9> kMetrics = {{
    {"error", ml::Objective::kCrossEntropy},
    {"accuracy", ml::Objective::kCrossEntropy, true},
    {"balanced_accuracy", ml::Objective::kCrossEntropy, true},
    {"log_loss", ml::Objective::kCrossEntropy},
    {"auc", ml::Objective::kCrossEntropy, true},
    {"f1", ml::Objective::kCrossEntropy, true},
    {"rmse", ml::Objective::kSquaredError},
    {"mae", ml::Objective::kSquaredError},
    {"r2", ml::Objective::kSquaredError, true},
}};

/// The one of this name, or without a name the validation error. Throws Error(kInvalidInput) that
/// lists those of the objective if it has no such.
[[nodiscard]] const Metric& metric_called(std::string_view name, ml::Objective objective);

/// Nothing if it is not among them.
[[nodiscard]] std::optional<double> value_of(const Metric& metric, const Metrics& metrics);

}  // namespace gradmill
