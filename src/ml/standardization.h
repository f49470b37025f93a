// Columns brought to mean 0 and deviation 1.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "ml/shard.h"

namespace gradmill::ml {

/// Each column becomes (x - mean) / deviation, in double, rounded once to the job's precision: the
/// features of a row, and then its targets. Empty lists leave all as they are.
struct Standardization {
  std::vector<double> mean;       ///< One a column, finite.
  std::vector<double> deviation;  ///< One a column, finite and above 0.

  [[nodiscard]] bool empty() const { return mean.empty(); }
  friend bool operator==(const Standardization&, const Standardization&) = default;
};

/// Mean and deviation (of the population) of each column over all rows of all shards, in two
/// passes, in double; the deviation of a constant column counts as 1. There is at least one row.
[[nodiscard]] Standardization standardization_of(std::span<const Shard> shards);

/// Whether the features do not stay as they are. Where rows have amounts, these always are
/// standardized, and the lists are not empty.
[[nodiscard]] bool changes_features(const Standardization& by, std::size_t features);

/// Column `column` of a row as the kernels of T see it.
template <class T>
[[nodiscard]] T standardized(double value, const Standardization& by, std::size_t column) {
  if (by.empty()) {
    return static_cast<T>(value);
  }
  return static_cast<T>((value - by.mean[column]) / by.deviation[column]);
}

/// What each byte becomes as each feature, [features][256]: for many rows that is cheaper than
/// arithmetic. Empty where the features stay as they are.
template <class T>
[[nodiscard]] std::vector<T> standardized_bytes(const Standardization& by, std::size_t features);

/// What a target was that is `value` to the kernels.
template <class T>
[[nodiscard]] double restored(T value, const Standardization& by, std::size_t column) {
  const auto exact = static_cast<double>(value);
  return by.empty() ? exact : exact * by.deviation[column] + by.mean[column];
}

/// Writes a row of raw features as the kernels of T see it; `of_byte` is standardized_bytes(), or
/// empty.
template <class T>
void write_standardized(std::span<const std::uint8_t> row,
                        const Standardization& by,
                        std::span<const T> of_byte,
                        T* target);
template <class T>
void write_standardized(std::span<const float> row, const Standardization& by, T* target);

/// The standardized features of a shard, row by row; keeps references to both.
template <class T>
class StandardizedRows {
 public:
  StandardizedRows(const BorrowedShard& shard, const Standardization& standardization);

  /// Writes the features of `row` to `target`.
  void write(std::size_t row, T* target) const;

 private:
  const BorrowedShard& shard_;
  const Standardization& standardization_;
  std::vector<T> of_byte_;  // where that is worth it
};

extern template class StandardizedRows<float>;
extern template class StandardizedRows<double>;

}  // namespace gradmill::ml
