// A shard with its units in lanes: row-major samples.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "ml/aligned.h"
#include "ml/shard.h"
#include "ml/standardization.h"

namespace gradmill::ml {

/// Elements from one row of `units` units to the next: whole vectors, and an odd number of them, so
/// that the rows of a column do not fall on the same few lines of a cache.
template <class T>
[[nodiscard]] constexpr std::size_t row_stride(std::size_t units) {
  constexpr std::size_t kLanes = kLaneBytes / sizeof(T);
  return ((units + kLanes - 1) / kLanes | 1U) * kLanes;
}

/// Samples [rows][stride], padded with zeros, and labels [rows] or targets. Immutable once built,
/// so threads may share it.
template <class T>
class SampleRows {
 public:
  SampleRows(const BorrowedShard& shard, const Standardization& standardization);
  /// With these of its features alone.
  SampleRows(const SampleRows& all, std::span<const std::uint32_t> features);

  [[nodiscard]] std::size_t rows() const { return rows_; }
  [[nodiscard]] std::size_t features() const { return features_; }
  [[nodiscard]] std::size_t stride() const { return row_stride<T>(features_); }
  [[nodiscard]] const T* row(std::size_t row) const { return values_.data() + row * stride(); }
  [[nodiscard]] const std::int32_t* labels() const { return labels_.data(); }
  /// Of each row; 0 where rows have labels.
  [[nodiscard]] std::size_t amounts() const { return amounts_; }
  /// The targets of a row, standardized.
  [[nodiscard]] const T* targets(std::size_t row) const { return targets_.data() + row * amounts_; }
  /// Whether most features are bins of a piecewise-linear encoding, which are 1/2 up to some place
  /// and -1/2 after it, and no other one is much larger.
  [[nodiscard]] bool has_bins() const { return has_bins_; }
  /// As Shard::weights.
  [[nodiscard]] std::span<const float> weights() const { return weights_; }
  [[nodiscard]] std::size_t bytes() const {
    return (values_.size() + targets_.size()) * sizeof(T) + labels_.size() * sizeof(std::int32_t) +
           weights_.size() * sizeof(float);
  }

 private:
  [[nodiscard]] bool find_bins() const;

  std::size_t rows_;
  std::size_t features_;
  std::size_t amounts_;
  AlignedArray<T> values_;
  AlignedArray<std::int32_t> labels_;
  std::vector<T> targets_;
  std::vector<float> weights_;
  bool has_bins_ = false;
};

extern template class SampleRows<float>;
extern template class SampleRows<double>;

}  // namespace gradmill::ml
