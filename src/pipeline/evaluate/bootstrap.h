// Percentile bootstrap intervals (Efron and Tibshirani, 1993) in bounded time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

namespace gradmill::pipeline {

inline constexpr double kBootstrapConfidence = 0.95;

/// Draws reproducible resamples of rows. Statistics that use the same resamples are paired.
/// Immutable and thread-safe.
class Bootstrap {
 public:
  /// Plans up to `resamples` resamples with about `draws_max` rows in total. To stay within that,
  /// it first uses fewer resamples, and then smaller ones: the m-out-of-n bootstrap of Bickel,
  /// Götze and van Zwet (1997).
  Bootstrap(std::size_t rows, std::size_t resamples, std::size_t draws_max, std::uint64_t seed);

  [[nodiscard]] std::size_t resamples() const { return seeds_.size(); }
  [[nodiscard]] std::size_t resample_rows() const { return resample_rows_; }

  /// Returns the distinct rows of a resample in ascending order, each with its number of draws.
  [[nodiscard]] std::vector<std::pair<std::uint32_t, std::uint32_t>> draw(
      std::size_t resample) const;

  /// Returns the bounds for a statistic that is `value` on all rows. `replicates` are its values on
  /// the resamples where it is defined. Returns nullopt unless those are the majority.
  [[nodiscard]] std::optional<std::pair<double, double>> interval(
      double value, std::vector<double> replicates) const;

 private:
  std::size_t rows_;
  std::size_t resample_rows_;
  std::vector<std::uint64_t> seeds_;
};

}  // namespace gradmill::pipeline
