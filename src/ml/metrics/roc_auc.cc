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

/// Counts the elements greater than `value`; ties count as one half.
double count_above(std::span<const float> sorted, float value) {
  const std::size_t below = value <= sorted.front() ? 0 : count_below(sorted, value);
  const auto first = sorted.begin() + static_cast<std::ptrdiff_t>(below);
  const auto above = first != sorted.end() && *first == value
                         ? std::upper_bound(first, sorted.end(), value)
                         : first;
  return static_cast<double>((sorted.end() - first) + (sorted.end() - above)) / 2;
}

}  // namespace

std::optional<double> RocAuc::value() const {
  if (positives_.empty() || negatives_.empty()) {
    return std::nullopt;
  }
  const bool has_fewer_positives = positives_.size() <= negatives_.size();
  std::vector<float> fewer = has_fewer_positives ? positives_ : negatives_;
  std::sort(fewer.begin(), fewer.end());
  double won_by_fewer = 0;
  for (const float score : has_fewer_positives ? negatives_ : positives_) {
    won_by_fewer += count_above(fewer, score);
  }
  const auto positives = static_cast<double>(positives_.size());
  const auto negatives = static_cast<double>(negatives_.size());
  return (has_fewer_positives ? won_by_fewer : positives * negatives - won_by_fewer) / positives /
         negatives;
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
