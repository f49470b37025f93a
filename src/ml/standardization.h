// Standardisation of columns to zero mean and unit variance.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <vector>

#include "ml/shard.h"

namespace gradmill::ml {

/// Per-column statistics for the transform (x - mean) / deviation. Feature columns come first,
/// followed by regression targets. Empty vectors mean the identity transform.
struct Standardization {
  std::vector<double> mean;       ///< The mean of each column; finite.
  std::vector<double> deviation;  ///< The standard deviation of each column; finite and positive.

  [[nodiscard]] bool empty() const { return mean.empty(); }
  friend bool operator==(const Standardization&, const Standardization&) = default;
};

/// Computes the mean and population standard deviation of each column over all shards, in two
/// passes. A constant column gets a deviation of 1. There must be at least one row.
[[nodiscard]] Standardization standardization_of(std::span<const Shard> shards);
/// The passes of standardization_of(), for shards that are apart. Adds each row to `sums`, which
/// may be empty at first: its values or, if `mean` is not empty, their squared distances from that.
void add_column_sums(const Shard& shard, std::span<const double> mean, std::vector<double>& sums);

/// Returns the result for `rows` rows with this `mean`, and these sums of squared distances.
[[nodiscard]] Standardization standardization_from(std::vector<double> mean,
                                                   std::span<const double> squares,
                                                   double rows);

/// Returns whether standardising with `stats` changes any of the first `features` columns. A
/// non-empty standardisation may leave the features unchanged and scale only the regression
/// targets.
[[nodiscard]] bool changes_features(const Standardization& stats, std::size_t features);

/// Standardises one value of `column` in double precision and rounds the result to T.
template <class T>
[[nodiscard]] T standardized(double value, const Standardization& stats, std::size_t column) {
  if (stats.empty()) {
    return static_cast<T>(value);
  }
  return static_cast<T>((value - stats.mean[column]) / stats.deviation[column]);
}

/// Returns a lookup table, [features][256], of the standardised value of every byte in every
/// feature column. The table is empty if `stats` is empty.
template <class T>
[[nodiscard]] std::vector<T> standardized_bytes(const Standardization& stats, std::size_t features);

/// Converts a standardised value of `column` back to its original units.
template <class T>
[[nodiscard]] double unstandardized(T value, const Standardization& stats, std::size_t column) {
  const auto exact = static_cast<double>(value);
  return stats.empty() ? exact : exact * stats.deviation[column] + stats.mean[column];
}

/// Standardises one row of features into `target`. `byte_table` is the table from
/// standardized_bytes(); if it is empty, the values are computed directly.
template <class T>
void write_standardized(std::span<const std::uint8_t> row,
                        const Standardization& stats,
                        std::span<const T> byte_table,
                        T* target);
template <class T>
void write_standardized(std::span<const float> row, const Standardization& stats, T* target);

/// Standardises a shard's features one row at a time. The shard and the standardisation must
/// outlive this object.
template <class T>
class StandardizedRows {
 public:
  StandardizedRows(const BorrowedShard& shard, const Standardization& standardization);

  /// Writes the standardised features of `row` to `target`.
  void write(std::size_t row, T* target) const;

 private:
  const BorrowedShard& shard_;
  const Standardization& standardization_;
  std::vector<T> byte_table_;  // built only for byte shards with enough rows to amortise it
};

extern template class StandardizedRows<float>;
extern template class StandardizedRows<double>;

}  // namespace gradmill::ml
