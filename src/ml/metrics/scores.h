// Classification and regression metrics, following the definitions of scikit-learn.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "ml/metrics/class_curves.h"
#include "ml/metrics/class_totals.h"
#include "ml/metrics/losses.h"
#include "ml/metrics/metric.h"
#include "ml/metrics/roc_auc.h"

namespace gradmill::ml {

/// Accumulates a model's predictions row by row and computes metrics from them. Results are
/// reproducible across machines. Metrics, curves and baselines use the positive sample weights,
/// whereas rows() and confusions() count rows. Not thread-safe.
class Scores {
 public:
  /// A sparse confusion matrix: row counts keyed by (actual class, predicted class).
  using Confusions = std::map<std::pair<std::uint32_t, std::uint32_t>, std::uint64_t>;

  /// Creates a metrics accumulator for the class `labels` (empty for regression). `rows` is the
  /// expected number of rows and determines the subsampling rates. Multi-label classification is
  /// scored as a regression of probabilities on targets of 0 and 1, with further metrics.
  /// `positive_class` matters only for two classes.
  Scores(std::vector<std::string> labels,
         std::uint64_t rows,
         bool is_multi_label = false,
         std::uint32_t positive_class = 1);

  /// Like add() without probabilities, but faster, because it omits the row from confusions().
  void count(std::uint32_t label, std::uint32_t predicted, double weight);
  /// Adds one classification result. An out-of-range index denotes an unknown label or a missing
  /// prediction and counts as an error. `probabilities` has one entry per class, or is empty.
  void add(std::uint32_t label,
           std::uint32_t predicted,
           std::span<const double> probabilities,
           double weight = 1);
  /// Adds one row's actual and predicted regression values to the metrics. Both spans have one
  /// entry per target.
  void add(std::span<const double> targets, std::span<const double> predicted, double weight = 1);

  [[nodiscard]] std::uint64_t rows() const { return rows_; }
  [[nodiscard]] const Confusions& confusions() const { return confusions_; }
  [[nodiscard]] const std::vector<ClassTotals>& class_totals() const { return classes_; }

  /// Returns (actual, predicted) pairs of the first regression target for up to 1000 sampled rows.
  [[nodiscard]] const std::vector<std::pair<double, double>>& examples() const { return examples_; }
  /// Returns such pairs for the rows outside examples() with the 10 lowest and the 10 highest
  /// finite residuals, sorted by residual.
  [[nodiscard]] const std::vector<std::pair<double, double>>& extremes() const { return extremes_; }
  /// Returns all metrics that are defined for the rows added so far.
  ///
  /// `auc` is a one-vs-rest macro average, as are `f1` and `average_precision` beyond two classes.
  /// Beyond a million probabilities, the areas subsample the negative examples. `r2` and `rmsle`
  /// are averaged over the targets. `rmsle` needs non-negative targets, and `mape` non-zero
  /// targets. Multi-label scores add `hamming_loss`, `subset_accuracy` and the mean `log_loss` per
  /// label.
  [[nodiscard]] Metrics metrics() const;
  /// Returns whether rows both with and without the class `positive` had probabilities.
  [[nodiscard]] bool has_curves(std::size_t positive) const {
    return rankings_.at(positive).null_standard_error().has_value();
  }
  /// Returns the curves of the class with the index `positive`. Throws like class_curves().
  [[nodiscard]] ClassCurves curves(std::size_t positive) const;
  /// Returns an upper bound on the standard error of `auc` for an uninformative model, exact for
  /// two classes without ties. Returns NaN if `auc` is undefined.
  [[nodiscard]] double auc_null_standard_error() const;
  /// Returns the metrics of a baseline that ignores the features and predicts the
  /// majority class or the mean. `means` has one value per regression target, or is empty to use
  /// the means of the added rows. Regression has only `rmse` and `r2`.
  [[nodiscard]] Metrics baseline(std::span<const double> means = {}) const;

 private:
  /// Running sums for one regression target, in long double because squares can overflow a double.
  struct TargetSums {
    long double mean = 0;
    long double spread = 0;   // Sum of squared deviations from the mean.
    long double squares = 0;  // Sum of squared errors.
    long double absolute_errors = 0;
    double relative_errors = 0;
    double log_squares = 0;
  };

  void add_labels(std::span<const double> targets,
                  std::span<const double> probabilities,
                  double weight);
  [[nodiscard]] Metrics classification_metrics() const;
  [[nodiscard]] Metrics regression_metrics() const;

  std::vector<std::string> labels_;
  bool is_multi_label_;
  std::uint32_t positive_class_;
  double wrong_labels_ = 0;
  double exact_matches_ = 0;  // Rows whose labels are all correct.
  std::uint64_t sampled_every_;
  std::uint64_t example_every_;
  std::uint64_t rows_ = 0;
  std::uint64_t rows_with_probabilities_ = 0;
  double weight_ = 0;  // Of all rows.
  WeightedMean log_loss_;
  std::vector<ClassTotals> classes_;
  std::vector<RocAuc> rankings_;  // By the predicted probability of each class.
  std::vector<TargetSums> targets_;
  Confusions confusions_;
  std::vector<std::pair<double, double>> examples_;
  std::vector<std::pair<double, double>> extremes_;
};

}  // namespace gradmill::ml
