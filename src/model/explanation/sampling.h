// Reproducible sampling, and the statistics of repeated estimates.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "base/error.h"
#include "ml/numerics/split_mix.h"
#include "model/signature.h"

namespace gradmill::model {

/// Draws up to `count` of `indices` without replacement, in random order (Fisher-Yates). Unlike
/// std::shuffle, it gives the same result with every standard library.
[[nodiscard]] inline Rows random_sample(Rows indices, std::size_t count, ml::SplitMix64& random) {
  count = std::min(count, indices.size());
  for (std::size_t n = 0; n < count; ++n) {
    const auto remaining = static_cast<std::uint32_t>(indices.size() - n);
    std::swap(indices[n], indices[n + random.below(remaining)]);
  }
  indices.resize(count);
  return indices;
}

/// Returns `rows` without the sorted rows `excluded`.
[[nodiscard]] inline Rows rows_except(Rows rows, const Rows& excluded) {
  std::erase_if(rows, [&](std::uint32_t row) { return std::ranges::binary_search(excluded, row); });
  return rows;
}

/// Throws Error(kInvalidInput) unless there are enough repeats for a spread and rows for a shuffle.
inline void check_sampling(std::size_t repeats, std::size_t sample_rows) {
  if (repeats < 2 || sample_rows < 2) {
    throw invalid_input("the number of repeats and the sample size must be at least 2");
  }
}

/// The running mean and spread of repeated estimates (Welford, 1962).
class RepeatedEstimate {
 public:
  void add(double value) {
    const double from_mean = value - mean_;
    mean_ += from_mean / ++count_;
    squares_ += from_mean * (value - mean_);
  }

  [[nodiscard]] double mean() const { return mean_; }
  /// Returns the sample standard deviation, or 0 for a single estimate.
  [[nodiscard]] double standard_deviation() const {
    return count_ > 1 ? std::sqrt(squares_ / (count_ - 1)) : 0;
  }
  [[nodiscard]] double standard_error() const { return standard_deviation() / std::sqrt(count_); }

 private:
  double count_ = 0;
  double mean_ = 0;
  double squares_ = 0;
};

}  // namespace gradmill::model
