// Incremental computation of the one-vs-rest area under the ROC curve (AUC).
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <vector>

namespace gradmill::ml {

/// Computes AUC as the normalised Mann-Whitney U statistic: the fraction of positive-negative pairs
/// in which the positive scores higher, with ties counting half. Pairs are counted exactly, so the
/// result does not depend on how the work is divided. Not thread-safe.
class RocAuc {
 public:
  /// Adds one example's predicted score to the AUC computation. Scores must not be NaN or be added
  /// after the first advance().
  void add_positive(float score) { positives_.push_back(score); }
  void add_negative(float score) { negatives_.push_back(score); }

  /// Counts correctly ranked positive-negative pairs for the AUC for about one millisecond; the
  /// first call also sorts the minority class's scores. Returns true while work remains.
  [[nodiscard]] bool advance();
  /// Returns the AUC, finishing its incremental computation if necessary, or nullopt if either
  /// class is empty.
  [[nodiscard]] std::optional<double> value() const;
  /// Returns the standard error of the AUC of random scores (Mann and Whitney, 1947), or nullopt if
  /// either class is empty.
  [[nodiscard]] std::optional<double> null_standard_error() const;

  /// Both methods return the added scores in no particular order.
  [[nodiscard]] std::span<const float> positive_scores() const { return positives_; }
  [[nodiscard]] std::span<const float> negative_scores() const { return negatives_; }

 private:
  [[nodiscard]] bool has_fewer_positives() const { return positives_.size() <= negatives_.size(); }
  [[nodiscard]] bool is_done() const;

  std::vector<float> positives_;
  std::vector<float> negatives_;
  bool is_sorted_ = false;
  std::size_t compared_ = 0;
  double won_by_fewer_ = 0;  // Pairs in which the example of the smaller class scores higher.
};

}  // namespace gradmill::ml
