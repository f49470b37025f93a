#include "pipeline/evaluate/bootstrap.h"

#include <algorithm>
#include <cmath>

#include "ml/numerics/split_mix.h"

namespace gradmill::pipeline {
namespace {

constexpr std::size_t kFewResamples = 200;
constexpr std::size_t kSmallResampleRows = 2000;

}  // namespace

Bootstrap::Bootstrap(std::size_t rows,
                     std::size_t resamples,
                     std::size_t draws_max,
                     std::uint64_t seed)
    : rows_(rows),
      resample_rows_(std::min(rows, std::max(kSmallResampleRows, draws_max / kFewResamples))),
      seeds_(rows < 2 ? 0 : std::min(resamples, std::max(kFewResamples, draws_max / rows))) {
  ml::SplitMix64 random(seed);
  std::ranges::generate(seeds_, [&] { return random.next(); });
}

std::vector<std::pair<std::uint32_t, std::uint32_t>> Bootstrap::draw(std::size_t resample) const {
  ml::SplitMix64 random(seeds_[resample]);
  std::vector<std::uint32_t> counts(rows_);
  for (std::size_t n = 0; n < resample_rows_; ++n) {
    ++counts[random.below(static_cast<std::uint32_t>(rows_))];
  }
  std::vector<std::pair<std::uint32_t, std::uint32_t>> drawn;
  for (std::uint32_t row = 0; row < rows_; ++row) {
    if (counts[row] > 0) {
      drawn.emplace_back(row, counts[row]);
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
  if (resample_rows_ == rows_) {
    return std::pair(lower, upper);
  }
  // Measuring from the median removes the bias that a statistic has on fewer rows.
  const double scale = std::sqrt(static_cast<double>(resample_rows_) / static_cast<double>(rows_));
  return std::pair(value + scale * (lower - quantile(0.5)),
                   value + scale * (upper - quantile(0.5)));
}

}  // namespace gradmill::pipeline
