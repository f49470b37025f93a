#include "pipeline/plan/search_sample.h"

#include <algorithm>
#include <cmath>
#include <numeric>

#include "ml/numerics/split_mix.h"

namespace gradmill::pipeline {
namespace {

double median_of(std::vector<double> values) {
  const auto middle = values.begin() + std::ssize(values) / 2;
  std::ranges::nth_element(values, middle);
  return *middle;
}

/// Keeps the bulk of a target linear. A skewed target is taken by its logarithm.
ml::LabelColumn target_column(std::vector<double> targets, bool is_skewed) {
  const double center = is_skewed ? 0 : median_of(targets);
  for (double& target : targets) {
    target = std::abs(target - center);
  }
  std::erase(targets, 0.0);
  const double spread = targets.empty() ? 1 : median_of(std::move(targets));
  return {center, is_skewed ? spread : 8 * spread};
}

}  // namespace

std::vector<float> search_labels(const ml::Shard& truth,
                                 const DataShape& shape,
                                 std::span<const double> weights,
                                 std::vector<ml::LabelColumn>& scales) {
  const std::size_t columns = truth.target_count == 0 && shape.outputs == 2
                                  ? 1
                                  : std::min(shape.outputs, ml::kCrossLabelsMax);
  const double total_weight = std::accumulate(weights.begin(), weights.end(), 0.0);
  std::vector<float> labels(truth.rows * columns);
  std::vector<double> values(truth.rows);
  for (std::size_t k = 0; k < columns; ++k) {
    for (std::size_t row = 0; row < values.size(); ++row) {
      values[row] = truth.target_count > 0 ? truth.targets[row * truth.target_count + k]
                                           : truth.labels[row] == (columns == 1 ? 1 : k);
    }
    ml::LabelColumn& column = scales.emplace_back();
    if (truth.target_count > 0) {
      column = target_column(values, shape.targets.is_skewed);
      for (double& value : values) {
        value = static_cast<double>(column.integer_of(value));
      }
    }
    column.mean =
        std::inner_product(values.begin(), values.end(), weights.begin(), 0.0) / total_weight;
    const double mean = std::accumulate(values.begin(), values.end(), 0.0) / truth.rows;
    const double variance =
        std::inner_product(values.begin(), values.end(), values.begin(), 0.0) / truth.rows -
        mean * mean;
    for (std::size_t row = 0; row < values.size() && variance > 1e-12; ++row) {
      labels[row * columns + k] = static_cast<float>((values[row] - mean) / std::sqrt(variance));
    }
  }
  return labels;
}

std::vector<std::uint8_t> search_halves(const RowGroups& groups,
                                        const SampleKeys& keys,
                                        std::size_t rows) {
  std::vector<std::uint8_t> halves(rows);
  for (std::size_t n = 0; n < rows; ++n) {
    halves[n] = keys.periods
                    ? 2 * keys.period_of_row[n] >= keys.periods->levels
                    : ml::SplitMix64(groups.of_row.empty() ? n : groups.of_row[n]).next() % 2 == 1;
  }
  return halves;
}

}  // namespace gradmill::pipeline
