// The feature-major sample layout used by BlockKernel.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "ml/numerics/aligned.h"
#include "ml/shard.h"
#include "ml/standardization.h"

namespace gradmill::ml {

/// The maximum number of rows that one call to transpose_from_bytes() converts.
inline constexpr std::size_t kByteTileRows = 16;

/// The number of consecutive samples that one thread processes together in full-batch training. The
/// number is fixed so that the summation order, and therefore the result, does not depend on the
/// thread count.
inline constexpr std::size_t kBlockRows = 384;

/// Training samples, split into blocks of kBlockRows consecutive rows for SIMD processing: features
/// [blocks][features][kBlockRows] and labels [blocks][kBlockRows]. The last block is padded with
/// zero features and the label 0. Immutable once built, so threads may share it.
template <class T>
class SampleBlocks {
 public:
  SampleBlocks(const BorrowedShard& shard, const Standardization& standardization);

  [[nodiscard]] std::size_t rows() const { return rows_; }
  [[nodiscard]] std::size_t blocks() const { return (rows_ + kBlockRows - 1) / kBlockRows; }
  /// Returns the number of real (non-padding) samples in the `block`-th group of kBlockRows rows.
  [[nodiscard]] std::size_t rows_of(std::size_t block) const {
    return block + 1 < blocks() ? kBlockRows : rows_ - block * kBlockRows;
  }
  [[nodiscard]] std::size_t features() const { return features_; }
  /// Returns the features, [features][kBlockRows], of the `block`-th group of kBlockRows samples.
  [[nodiscard]] const T* features_of(std::size_t block) const {
    return values_.data() + block * features_ * kBlockRows;
  }
  /// Returns the class labels of the `block`-th group of kBlockRows samples.
  [[nodiscard]] const std::int32_t* labels_of(std::size_t block) const {
    return labels_.data() + block * kBlockRows;
  }
  [[nodiscard]] std::size_t bytes() const {
    return values_.size() * sizeof(T) + labels_.size() * sizeof(std::int32_t);
  }

 private:
  [[nodiscard]] std::size_t padded_features() const;
  T* place_of(std::size_t row);
  void take_bytes(const std::uint8_t* values);
  void take_rows(const StandardizedRows<T>& rows);

  std::size_t rows_;
  std::size_t features_;
  AlignedArray<T> values_;
  AlignedArray<std::int32_t> labels_;
};

extern template class SampleBlocks<float>;
extern template class SampleBlocks<double>;

}  // namespace gradmill::ml
