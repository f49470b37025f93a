// The row-major sample layout used by GradientKernel.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "ml/input_layout.h"
#include "ml/link.h"
#include "ml/numerics/aligned.h"
#include "ml/shard.h"
#include "ml/standardization.h"

namespace gradmill::ml {

/// Returns the stride, in elements, for rows of `units` values. The stride is an odd number of
/// SIMD vectors, which avoids cache-set conflicts when reading down a column.
template <class T>
[[nodiscard]] constexpr std::size_t row_stride(std::size_t units) {
  constexpr std::size_t kLanes = kLaneBytes / sizeof(T);
  return ((units + kLanes - 1) / kLanes | 1U) * kLanes;
}

/// Standardised features, [rows][stride] with zero padding, and their class labels or regression
/// targets. Immutable once built, so threads may share it.
template <class T>
class SampleRows {
 public:
  /// If `is_compact`, the features are not converted: use compact_values() instead of row(). They
  /// are shared with the shard if it has an owner.
  SampleRows(const BorrowedShard& shard,
             const Standardization& standardization,
             bool is_compact = false);

  [[nodiscard]] std::size_t rows() const { return rows_; }
  [[nodiscard]] std::size_t features() const { return features_; }
  [[nodiscard]] std::size_t stride() const { return row_stride<T>(features_); }
  [[nodiscard]] const T* row(std::size_t row) const { return values_.data() + row * stride(); }
  /// Returns the compact rows, [rows, features].
  [[nodiscard]] const float* compact_values() const {
    return borrowed_ != nullptr ? borrowed_.get() : compact_.data();
  }
  [[nodiscard]] CompactRows compact() const {
    if (cross_inputs_ == nullptr) {
      return {compact_values(), features_};
    }
    return {compact_values(),
            features_,
            reinterpret_cast<const float*>(cross_inputs_->data()),
            cross_inputs_->size() / sizeof(float) / rows_};
  }
  /// Returns whether a fit with this FitSpec::fold holds out the row; see Shard::blocks.
  [[nodiscard]] bool is_held_out(std::uint32_t row, std::uint32_t fold, std::uint32_t folds) const {
    return ml::is_held_out(blocks_.empty() ? row % (2 * folds) : blocks_[row], fold, folds);
  }
  [[nodiscard]] const std::int32_t* labels() const { return labels_.data(); }
  /// Returns the number of regression targets per row, or 0 for classification.
  [[nodiscard]] std::size_t target_count() const { return target_count_; }
  /// Returns the standardised regression targets of a row.
  [[nodiscard]] const T* targets(std::size_t row) const {
    return targets_.data() + row * target_count_;
  }
  /// Returns the regression targets of a row in their own units.
  [[nodiscard]] const double* raw_targets(std::size_t row) const {
    return raw_targets_.data() + row * target_count_;
  }
  /// Returns target k of a row on the scale on which `link` is trained.
  [[nodiscard]] T link_target(Link link, std::size_t row, std::size_t k) const;
  /// Converts a network's output for target k to the target's units.
  [[nodiscard]] double prediction(const OutputTransform& output, double z, std::size_t k) const {
    return output.apply(z, target_moments_.mean[k], target_deviation(k));
  }
  [[nodiscard]] double target_deviation(std::size_t k) const {
    return target_moments_.deviation[k];
  }
  /// Returns whether the features look piecewise-linear encoded: more than half of the values are
  /// exactly +0.5 or -0.5, and none exceeds 4 in magnitude.
  [[nodiscard]] bool has_bins() const { return has_bins_; }
  /// Returns one sample weight per row, or an empty span if rows are weighted equally.
  [[nodiscard]] std::span<const float> weights() const { return weights_; }
  /// Returns the memory that this object owns.
  [[nodiscard]] std::size_t bytes() const {
    return (values_.size() + targets_.size()) * sizeof(T) + labels_.size() * sizeof(std::int32_t) +
           (weights_.size() + compact_.size()) * sizeof(float) +
           raw_targets_.size() * sizeof(double) + blocks_.size();
  }

 private:
  void keep_compact(const BorrowedShard& shard);
  [[nodiscard]] bool find_bins() const;

  std::size_t rows_;
  std::size_t features_;
  std::size_t target_count_;
  AlignedArray<T> values_;
  AlignedArray<std::int32_t> labels_;
  std::vector<T> targets_;
  std::vector<float> weights_;
  std::vector<double> raw_targets_;
  std::vector<std::uint8_t> blocks_;
  Standardization target_moments_;
  std::shared_ptr<const float> borrowed_;
  std::vector<float> compact_;
  SharedBytes cross_inputs_;
  bool has_bins_ = false;
};

extern template class SampleRows<float>;
extern template class SampleRows<double>;

}  // namespace gradmill::ml
