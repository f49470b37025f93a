#include "ml/sample_rows.h"

#include <algorithm>
#include <cmath>

namespace gradmill::ml {

template <class T>
SampleRows<T>::SampleRows(const BorrowedShard& shard, const Standardization& standardization)
    : rows_(shard.rows),
      features_(shard.features),
      target_count_(shard.target_count),
      values_(rows_ * row_stride<T>(features_)),
      labels_(shard.labels.size()),
      targets_(shard.targets.size()),
      weights_(shard.weights) {
  const StandardizedRows<T> rows(shard, standardization);
  for (std::size_t row = 0; row < rows_; ++row) {
    rows.write(row, values_.data() + row * stride());
  }
  std::copy(shard.labels.begin(), shard.labels.end(), labels_.data());
  for (std::size_t n = 0; n < targets_.size(); ++n) {
    targets_[n] = standardized<T>(shard.targets[n], standardization, features_ + n % target_count_);
  }
  has_bins_ = find_bins();
}

template <class T>
SampleRows<T>::SampleRows(const SampleRows& all, std::span<const std::uint32_t> features)
    : rows_(all.rows_),
      features_(features.size()),
      target_count_(all.target_count_),
      values_(rows_ * row_stride<T>(features_)),
      labels_(all.labels_.size()),
      targets_(all.targets_),
      weights_(all.weights_) {
  for (std::size_t n = 0; n < rows_; ++n) {
    for (std::size_t k = 0; k < features_; ++k) {
      values_.data()[n * stride() + k] = all.row(n)[features[k]];
    }
  }
  std::copy_n(all.labels_.data(), labels_.size(), labels_.data());
  has_bins_ = find_bins();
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
