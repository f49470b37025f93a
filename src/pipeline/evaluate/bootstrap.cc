#include "pipeline/evaluate/bootstrap.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <numeric>

#include "ml/numerics/split_mix.h"

namespace gradmill::pipeline {
namespace {

constexpr std::size_t kFewResamples = 200;
constexpr std::size_t kSmallResampleRows = 2000;

}  // namespace

Bootstrap::Bootstrap(std::size_t rows,
                     std::size_t resamples,
                     std::size_t draws_max,
                     std::uint64_t seed,
                     std::span<const std::uint64_t> subjects)
    : unit_of_row_(rows), units_(rows) {
  std::iota(unit_of_row_.begin(), unit_of_row_.end(), 0U);
  if (!subjects.empty()) {
    std::map<std::uint64_t, std::uint32_t> units;
    for (std::size_t row = 0; row < rows; ++row) {
      unit_of_row_[row] =
          units.try_emplace(subjects[row], static_cast<std::uint32_t>(units.size())).first->second;
    }
    units_ = units.size();
  }
  if (units_ < 2) {
    drawn_units_ = units_;
    return;
  }
  drawn_units_ =
      std::min(units_, std::max(kSmallResampleRows, draws_max / kFewResamples * units_ / rows));
  seeds_.resize(std::min(resamples, std::max(kFewResamples, draws_max / rows)));
  ml::SplitMix64 random(seed);
  std::ranges::generate(seeds_, [&] { return random.next(); });
}

std::vector<std::pair<std::uint32_t, std::uint32_t>> Bootstrap::draw(std::size_t resample) const {
  ml::SplitMix64 random(seeds_[resample]);
  std::vector<std::uint32_t> counts(units_);
  for (std::size_t n = 0; n < drawn_units_; ++n) {
    ++counts[random.below(static_cast<std::uint32_t>(units_))];
  }
  std::vector<std::pair<std::uint32_t, std::uint32_t>> drawn;
  for (std::uint32_t row = 0; row < unit_of_row_.size(); ++row) {
    if (const std::uint32_t count = counts[unit_of_row_[row]]; count > 0) {
      drawn.emplace_back(row, count);
    }
  }
  return drawn;
}

std::optional<std::pair<double, double>> Bootstrap::interval(double value,
                                                             std::vector<double> replicates) const {
  if (2 * replicates.size() <= resamples()) {
    return std::nullopt;
  }
  std::ranges::sort(replicates);
  const auto quantile = [&](double share) {
    const double position = share * static_cast<double>(replicates.size() - 1);
    return std::lerp(replicates[static_cast<std::size_t>(position)],
                     replicates[static_cast<std::size_t>(std::ceil(position))],
                     position - std::floor(position));
  };
  const double lower = quantile((1 - kBootstrapConfidence) / 2);
  const double upper = quantile((1 + kBootstrapConfidence) / 2);
  if (drawn_units_ == units_) {
    const double rounding = 1e-9 * std::abs(value);
    if (value < lower - rounding || value > upper + rounding) {
      return std::nullopt;
    }
    return std::pair(std::min(lower, value), std::max(upper, value));
  }
  // Measuring from the median removes the bias that a statistic has on fewer rows.
  const double scale = std::sqrt(static_cast<double>(drawn_units_) / static_cast<double>(units_));
  return std::pair(value + scale * (lower - quantile(0.5)),
                   value + scale * (upper - quantile(0.5)));
}

}  // namespace gradmill::pipeline
