// Finds outlier rows that would dominate a comparison of two regression models: the incumbent,
// which holds an alias, and the challenger. A typical cause is a sentinel value such as -9999.
#pragma once

#include <cstddef>
#include <span>
#include <vector>

namespace gradmill::evaluation {

/// Sorted indices of outlier rows, grouped by how a comparison of two models should treat them.
struct OutlierRows {
  /// Outlier rows to exclude when comparing the current model with a proposed replacement, because
  /// they would unfairly penalise the current model or decide the comparison by chance.
  std::vector<std::size_t> excluded;
  /// Rows on which a proposed replacement model has an extreme error. They stay in the comparison
  /// with the current model, so that dropping outliers cannot make the replacement win.
  std::vector<std::size_t> against_challenger;
  /// Rows on which the current model has an extreme error but its proposed replacement does not.
  /// They stay in the comparison because they are numerous enough to indicate data drift.
  std::vector<std::size_t> against_incumbent;
};

/// Returns whether `some` outlier rows out of `all` rows are few enough (up to about 5%) to exclude
/// from a comparison of two models.
[[nodiscard]] constexpr bool is_small_fraction(std::size_t some, std::size_t all) {
  return some <= 1 + all / 20;
}

/// Finds the outlier rows in a comparison of two regression models. `incumbent` holds the current
/// model's absolute error per row, and `challenger` that of its proposed replacement. An infinite
/// error denotes a missing prediction. `deviation` is the standard deviation of the training
/// targets, or 0 if unknown.
///
/// A model's outliers are its largest errors that exceed 10 * max(remaining errors, deviation). At
/// most a quarter of the rows can be outliers of one model.
[[nodiscard]] OutlierRows classify_outlier_rows(std::span<const double> incumbent,
                                                std::span<const double> challenger,
                                                double deviation);

}  // namespace gradmill::evaluation
