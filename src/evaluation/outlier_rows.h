// Finds outlier rows that would dominate a comparison of two regression models: the incumbent,
// which holds an alias, and the challenger. A typical cause is a sentinel value such as -9999.
#pragma once

#include <cstddef>
#include <span>
#include <vector>

namespace gradmill::evaluation {

/// Sorted indices of outlier rows, grouped by how a comparison of two models should treat them.
struct OutlierRows {
  /// Rows to exclude for both models, because they would unfairly penalise the incumbent or decide
  /// the comparison by chance.
  std::vector<std::size_t> excluded;
  /// Rows with an extreme challenger error. They are kept so that exclusion cannot make it win.
  std::vector<std::size_t> against_challenger;
  /// Rows where only the incumbent has an extreme error. They are kept because they are numerous
  /// enough to indicate data drift.
  std::vector<std::size_t> against_incumbent;
};

/// Returns whether `some` of `all` rows are few enough (about 5%) to exclude from a comparison.
[[nodiscard]] constexpr bool is_small_fraction(std::size_t some, std::size_t all) {
  return some <= 1 + all / 20;
}

/// Classifies outlier rows from the per-row absolute errors of two models.
///
/// An infinite error denotes a missing prediction. A model's outliers are its largest errors, on up
/// to a quarter of the rows, that exceed ten times both its remaining errors and `deviation`, the
/// standard deviation of the training targets (0 if unknown).
[[nodiscard]] OutlierRows classify_outlier_rows(std::span<const double> incumbent,
                                                std::span<const double> challenger,
                                                double deviation);

}  // namespace gradmill::evaluation
