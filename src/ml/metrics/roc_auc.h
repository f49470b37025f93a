// The one-vs-rest area under the ROC curve (AUC).
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <vector>

namespace gradmill::ml {

/// Computes AUC as the normalised Mann-Whitney U statistic: the fraction of positive-negative pairs
/// in which the positive scores higher, with ties counting half. Not thread-safe.
class RocAuc {
 public:
  /// Adds one example's predicted score to the AUC computation. Scores must not be NaN.
  void add_positive(float score) { positives_.push_back(score); }
  void add_negative(float score) { negatives_.push_back(score); }

  /// Returns the AUC, or nullopt if either class is empty.
  [[nodiscard]] std::optional<double> value() const;
  /// Returns the standard error of the AUC of random scores (Mann and Whitney, 1947), or nullopt if
  /// either class is empty.
  [[nodiscard]] std::optional<double> null_standard_error() const;

  /// Both methods return the added scores in no particular order.
  [[nodiscard]] std::span<const float> positive_scores() const { return positives_; }
  [[nodiscard]] std::span<const float> negative_scores() const { return negatives_; }

 private:
  std::vector<float> positives_;
  std::vector<float> negatives_;
};

}  // namespace gradmill::ml
