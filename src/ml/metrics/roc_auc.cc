#include "ml/metrics/roc_auc.h"

#include <algorithm>
#include <cmath>
#include <span>

namespace gradmill::ml {
namespace {

/// A branchless std::lower_bound() for a non-empty range, which avoids mispredictions. See Khuong
/// and Morin, Array Layouts for Comparison-Based Searching, 2017.
std::size_t count_below(std::span<const float> sorted, float value) {
  std::size_t first = 0;
  for (std::size_t left = sorted.size(); left > 1; left -= left / 2) {
    first += left / 2 * static_cast<std::size_t>(sorted[first + left / 2] < value);
  }
  return first + static_cast<std::size_t>(sorted[first] < value);
}

/// The weighted distribution of a non-empty set of scores.
class ScoreDistribution {
 public:
  explicit ScoreDistribution(std::vector<WeightedScore> examples) {
    // Ordering ties by weight fixes the order of the sums.
    std::sort(examples.begin(), examples.end(), [](WeightedScore a, WeightedScore b) {
      return a.score != b.score ? a.score < b.score : a.weight < b.weight;
    });
    for (const auto [score, weight] : examples) {
      if (scores_.empty() || scores_.back() != score) {
        scores_.push_back(score);
        below_.push_back(below_.back());
      }
      below_.back() += weight;
    }
  }

  /// Returns the weight of the scores greater than `value`; ties count half.
  [[nodiscard]] double weight_above(float value) const {
    const std::size_t first = value <= scores_.front() ? 0 : count_below(scores_, value);
    const std::size_t end = first < scores_.size() && scores_[first] == value ? first + 1 : first;
    return below_.back() - (below_[first] + below_[end]) / 2;
  }

  /// Treats this distribution as the positives; see RocAuc::average_precision().
  [[nodiscard]] double average_precision(std::span<const WeightedScore> negatives,
                                         double negative_weight) const {
    std::vector<double> reaching(scores_.size());  // By the highest score that a negative reaches.
    for (const auto [score, weight] : negatives) {
      if (score >= scores_.front()) {
        const std::size_t next = count_below(scores_, score);
        reaching[next < scores_.size() && scores_[next] == score ? next : next - 1] += weight;
      }
    }
    double sum = 0;
    double false_positives = 0;
    for (std::size_t n = scores_.size(); n-- > 0;) {
      false_positives += negative_weight * reaching[n];
      if (const double found = below_.back() - below_[n]; found > 0) {
        sum += (below_[n + 1] - below_[n]) * found / (found + false_positives);
      }
    }
    return sum / below_.back();
  }

 private:
  std::vector<float> scores_;        // Distinct and ascending.
  std::vector<double> below_ = {0};  // The weight below each score, and finally the total.
};

}  // namespace

double total_weight(std::span<const WeightedScore> examples) {
  double sum = 0;
  for (const WeightedScore& example : examples) {
    sum += example.weight;
  }
  return sum;
}

std::optional<double> RocAuc::value() const {
  if (positives_.empty() || negatives_.empty()) {
    return std::nullopt;
  }
  const bool has_fewer_positives = positives_.size() <= negatives_.size();
  const ScoreDistribution fewer(has_fewer_positives ? positives_ : negatives_);
  double won_by_fewer = 0;
  for (const auto [score, weight] : has_fewer_positives ? negatives_ : positives_) {
    won_by_fewer += weight * fewer.weight_above(score);
  }
  const double positives = total_weight(positives_);
  const double negatives = total_weight(negatives_);
  return (has_fewer_positives ? won_by_fewer : positives * negatives - won_by_fewer) / positives /
         negatives;
}

std::optional<double> RocAuc::average_precision(double negative_weight) const {
  if (positives_.empty() || negatives_.empty()) {
    return std::nullopt;
  }
  return ScoreDistribution(positives_).average_precision(negatives_, negative_weight);
}

std::optional<double> RocAuc::null_standard_error() const {
  if (positives_.empty() || negatives_.empty()) {
    return std::nullopt;
  }
  const auto positives = static_cast<double>(positives_.size());
  const auto negatives = static_cast<double>(negatives_.size());
  return std::sqrt((positives + negatives + 1) / (12 * positives * negatives));
}

}  // namespace gradmill::ml
