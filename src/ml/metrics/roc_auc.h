// The one-vs-rest areas under the ROC curve (AUC) and the precision-recall curve.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <vector>

namespace gradmill::ml {

/// An example's predicted score and its positive sample weight.
struct WeightedScore {
  float score = 0;
  float weight = 1;
};

/// Returns the sum of the weights.
[[nodiscard]] double total_weight(std::span<const WeightedScore> examples);

/// Computes AUC as the normalised Mann-Whitney U statistic: the fraction of positive-negative pairs
/// in which the positive scores higher, with ties counting half. Not thread-safe.
class RocAuc {
 public:
  /// Adds one example's predicted score to the AUC computation. Scores must not be NaN.
  void add_positive(float score, float weight = 1) { positives_.push_back({score, weight}); }
  void add_negative(float score, float weight = 1) { negatives_.push_back({score, weight}); }

  /// Returns the AUC, or nullopt if either class is empty.
  [[nodiscard]] std::optional<double> value() const;
  /// Returns the mean precision at the positives' scores, or nullopt if either class is empty. If
  /// the negatives are a sample, each stands for `negative_weight` rows.
  [[nodiscard]] std::optional<double> average_precision(double negative_weight = 1) const;
  /// Returns the standard error of the AUC of random scores (Mann and Whitney, 1947), or nullopt if
  /// either class is empty.
  [[nodiscard]] std::optional<double> null_standard_error() const;

  /// Both methods return the added scores in no particular order.
  [[nodiscard]] std::span<const WeightedScore> positive_scores() const { return positives_; }
  [[nodiscard]] std::span<const WeightedScore> negative_scores() const { return negatives_; }

 private:
  std::vector<WeightedScore> positives_;
  std::vector<WeightedScore> negatives_;
};

}  // namespace gradmill::ml
