// The definitions that all metrics share: early stopping, ensemble selection and reported scores.
// They decide which weights are kept, so each is bit-identical on every machine.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <span>
#include <utility>

#include "ml/numerics/exact_math.h"
#include "ml/objective.h"

namespace gradmill::ml {

/// A running mean, which sums in the order of the calls.
struct WeightedMean {
  double sum = 0;
  double total_weight = 0;

  void add(double value, double weight = 1) {
    sum += weight * value;
    total_weight += weight;
  }
  /// Returns NaN until a value with a positive weight is added.
  [[nodiscard]] double value() const {
    return total_weight > 0 ? sum / total_weight : std::numeric_limits<double>::quiet_NaN();
  }
};

/// Returns the first class with the largest logit or probability, or -1 unless all are finite.
template <class T>
[[nodiscard]] std::int32_t most_probable_class(std::span<T> outputs) {
  return std::ranges::all_of(outputs, [](T output) { return std::isfinite(output); })
             ? static_cast<std::int32_t>(std::ranges::max_element(outputs) - outputs.begin())
             : -1;
}

[[nodiscard]] constexpr double zero_one_loss(std::int32_t label, std::int32_t predicted) {
  return label == predicted ? 0 : 1;
}

/// Returns the log loss of a row, given the probability of its true class. The result is finite.
[[nodiscard]] inline double log_loss(double probability) {
  return -exact_log(std::max(probability, 1e-15));
}

/// Returns the squared distance of a row's class probabilities from its one-hot label.
[[nodiscard]] inline double brier_score(std::int32_t label, std::span<const double> probabilities) {
  double sum = 0;
  for (std::size_t k = 0; k < probabilities.size(); ++k) {
    const double residual = probabilities[k] - (std::cmp_equal(k, label) ? 1 : 0);
    sum += residual * residual;
  }
  return sum;
}

/// Returns the mean square of residual(0), ..., residual(count - 1).
[[nodiscard]] double mean_squared_error(std::size_t count, const auto& residual) {
  WeightedMean squares;
  for (std::size_t k = 0; k < count; ++k) {
    const double value = residual(k);
    squares.add(value * value);
  }
  return squares.value();
}

/// Returns the squared error of log(1 + value). Negative values count as 0.
[[nodiscard]] inline double squared_log_error(double target, double predicted) {
  const double error = exact_log((1 + std::max(predicted, 0.0)) / (1 + std::max(target, 0.0)));
  return error * error;
}

/// Returns R^2. As in scikit-learn, a constant target scores 1 if it is predicted exactly, or else
/// 0.
template <class T>
[[nodiscard]] double r2_score(T squared_error, T variance) {
  return variance > 0 ? static_cast<double>(1 - squared_error / variance)
                      : static_cast<double>(squared_error == 0);
}

/// Converts the summed zero-one loss or mean squared error of `rows` rows to the error rate or
/// RMSE.
[[nodiscard]] inline double metric_of(Objective objective, double errors, std::uint64_t rows) {
  const double mean = errors / static_cast<double>(rows);
  return has_classes(objective) ? mean : std::sqrt(mean);
}

}  // namespace gradmill::ml
