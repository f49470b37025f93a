// Percentile bootstrap intervals (Efron and Tibshirani, 1993) in bounded time.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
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
  ///
  /// If `subjects` has a key for each row, rows with equal keys are drawn together (Field and Welsh
  /// 2007).
  Bootstrap(std::size_t rows,
            std::size_t resamples,
            std::size_t draws_max,
            std::uint64_t seed,
            std::span<const std::uint64_t> subjects = {});

  [[nodiscard]] std::size_t resamples() const { return seeds_.size(); }
  /// Returns the mean number of rows in a resample.
  [[nodiscard]] std::size_t resample_rows() const {
    return drawn_units_ * unit_of_row_.size() / std::max<std::size_t>(1, units_);
  }

  /// Returns the distinct rows of a resample in ascending order, each with its number of draws.
  [[nodiscard]] std::vector<std::pair<std::uint32_t, std::uint32_t>> draw(
      std::size_t resample) const;

  /// Returns the bounds for a statistic that is `value` on all rows. `replicates` are its values on
  /// the resamples where it is defined. Returns nullopt unless those are the majority, and if
  /// the statistic is so biased under resampling that the bounds exclude `value`.
  [[nodiscard]] std::optional<std::pair<double, double>> interval(
      double value, std::vector<double> replicates) const;

 private:
  std::vector<std::uint32_t> unit_of_row_;  // A unit is a row or a subject.
  std::size_t units_ = 0;
  std::size_t drawn_units_ = 0;
  std::vector<std::uint64_t> seeds_;
};

}  // namespace gradmill::pipeline
