#include "ml/inputs/sample_rows.h"

#include <algorithm>
#include <cmath>

#include "ml/numerics/exact_math.h"

namespace gradmill::ml {

template <class T>
SampleRows<T>::SampleRows(const BorrowedShard& shard,
                          const Standardization& standardization,
                          bool is_compact)
    : rows_(shard.rows),
      features_(shard.features),
      target_count_(shard.target_count),
      values_(is_compact ? 0 : rows_ * row_stride<T>(features_)),
      labels_(shard.labels.size()),
      targets_(shard.targets.size()),
      weights_(shard.weights),
      raw_targets_(shard.targets),
      blocks_(shard.blocks) {
  std::copy(shard.labels.begin(), shard.labels.end(), labels_.data());
  for (std::size_t n = 0; n < targets_.size(); ++n) {
    targets_[n] = standardized<T>(shard.targets[n], standardization, features_ + n % target_count_);
  }
  for (std::size_t k = features_; k < features_ + target_count_; ++k) {
    target_moments_.mean.push_back(standardization.empty() ? 0 : standardization.mean[k]);
    target_moments_.deviation.push_back(standardization.empty() ? 1 : standardization.deviation[k]);
  }
  if (is_compact) {
    keep_compact(shard);
    return;
  }
  const StandardizedRows<T> rows(shard, standardization);
  for (std::size_t row = 0; row < rows_; ++row) {
    rows.write(row, values_.data() + row * stride());
  }
  has_bins_ = find_bins();
}

template <class T>
void SampleRows<T>::keep_compact(const BorrowedShard& shard) {
  cross_inputs_ = shard.cross_inputs;
  const auto* const floats = std::get_if<const float*>(&shard.values);
  if (floats != nullptr && shard.owner != nullptr) {
    borrowed_ = std::shared_ptr<const float>(shard.owner, *floats);
  } else {
    std::visit([this](const auto* values) { compact_.assign(values, values + rows_ * features_); },
               shard.values);
  }
}

template <class T>
T SampleRows<T>::link_target(Link link, std::size_t row, std::size_t k) const {
  if (link == Link::kIdentity || link == Link::kMedian) {
    return targets(row)[k];
  }
  const double mean = target_moments_.mean[k];
  if (link == Link::kLog1p) {
    const double ratio = (1 + std::max(raw_targets(row)[k], 0.0)) / (1 + std::abs(mean));
    return static_cast<T>(exact_log(ratio) / log1p_scale(mean, target_deviation(k)));
  }
  return static_cast<T>(raw_targets(row)[k] / (is_exponential(link) && mean > 0 ? mean : 1));
}

template <class T>
bool SampleRows<T>::find_bins() const {
  constexpr T kLarge = 4;
  std::size_t halves = 0;
  std::size_t large = 0;
  for (std::size_t n = 0; n < rows_ && large == 0; ++n) {
    for (const T value : std::span(row(n), features_)) {
      halves += std::abs(value) == T(0.5) ? 1U : 0U;
      large += std::abs(value) <= kLarge ? 0U : 1U;
    }
  }
  return large == 0 && 2 * halves > rows_ * features_;
}

template class SampleRows<float>;
template class SampleRows<double>;

}  // namespace gradmill::ml
