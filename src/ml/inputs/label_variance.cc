#include "ml/inputs/label_variance.h"

#include <algorithm>
#include <utility>

namespace gradmill::ml {

template <class T>
LabelVariance::LabelVariance(const SampleRows<T>& samples,
                             std::span<const std::uint32_t> rows,
                             std::size_t outputs)
    : values_(samples.compact()),
      rows_(rows),
      columns_(samples.target_count() == 0 && outputs == 2 ? 1 : outputs),
      labels_(rows.size() * columns_) {
  set_weights(samples.weights());
  const bool is_regression = samples.target_count() > 0;
  for (std::size_t column = 0; column < columns_; ++column) {
    const std::size_t label = outputs - columns_ + column;
    for (std::size_t n = 0; n < rows.size(); ++n) {
      labels_[n * columns_ + column] =
          is_regression ? samples.raw_targets(rows[n])[column]
                        : static_cast<double>(std::cmp_equal(samples.labels()[rows[n]], label));
    }
    if (is_regression) {
      set_ranks(column);
    }
    centre(column);
  }
}

template LabelVariance::LabelVariance(const SampleRows<float>&,
                                      std::span<const std::uint32_t>,
                                      std::size_t);
template LabelVariance::LabelVariance(const SampleRows<double>&,
                                      std::span<const std::uint32_t>,
                                      std::size_t);

void LabelVariance::set_weights(std::span<const float> of_samples) {
  double sum = 0;
  double squares = 0;
  for (const std::uint32_t row : rows_) {
    const double weight = weights_.emplace_back(of_samples.empty() ? 1 : of_samples[row]);
    sum += weight;
    squares += weight * weight;
  }
  for (double& weight : weights_) {
    weight *= sum / squares;
    effective_rows_ += weight;
  }
}

/// Replaces a column by rank / rows. Ties share their mean rank.
void LabelVariance::set_ranks(std::size_t column) {
  std::vector<std::pair<double, std::size_t>> sorted;
  for (std::size_t at = column; at < labels_.size(); at += columns_) {
    sorted.emplace_back(labels_[at], at);
  }
  std::sort(sorted.begin(), sorted.end());
  for (std::size_t first = 0; first < sorted.size();) {
    std::size_t end = first + 1;
    while (end < sorted.size() && sorted[end].first == sorted[first].first) {
      ++end;
    }
    const double rank = static_cast<double>(first + end) / static_cast<double>(2 * sorted.size());
    for (; first < end; ++first) {
      labels_[sorted[first].second] = rank;
    }
  }
}

void LabelVariance::centre(std::size_t column) {
  double sum = 0;
  for (std::size_t at = column; at < labels_.size(); at += columns_) {
    sum += weights_[at / columns_] * labels_[at];
  }
  const double mean = sum / effective_rows_;
  for (std::size_t at = column; at < labels_.size(); at += columns_) {
    labels_[at] -= mean;
    total_squares_ += weights_[at / columns_] * labels_[at] * labels_[at];
  }
}

RowGroups LabelVariance::by_id(const InputField& field, std::size_t value) const {
  RowGroups groups(rows_.size());
  for (std::size_t n = 0; n < groups.size(); ++n) {
    groups[n] = field.id_of(values_.from(rows_[n]).values[value]);
  }
  return groups;
}

RowGroups LabelVariance::by_quantile(std::size_t value, std::size_t bins) const {
  std::vector<float> numbers(rows_.size());
  for (std::size_t n = 0; n < numbers.size(); ++n) {
    const CompactRows row = values_.from(rows_[n]);
    numbers[n] = value < row.width ? row.values[value] : row.cross_inputs[value - row.width];
  }
  std::vector<float> sorted = numbers;
  std::sort(sorted.begin(), sorted.end());
  RowGroups groups(numbers.size());
  for (std::size_t bin = 0; bin < bins; ++bin) {
    const float edge = sorted[bin * (sorted.size() - 1) / bins];
    for (std::size_t n = 0; n < groups.size(); ++n) {
      groups[n] += numbers[n] > edge ? 1U : 0U;
    }
  }
  return groups;
}

ExplainedVariance LabelVariance::explained_by(const RowGroups& groups) const {
  std::vector<double> counts(std::size_t{std::ranges::max(groups)} + 1);
  std::vector<double> sums(counts.size() * columns_);
  for (std::size_t n = 0; n < groups.size(); ++n) {
    counts[groups[n]] += weights_[n];
    for (std::size_t column = 0; column < columns_; ++column) {
      sums[groups[n] * columns_ + column] += weights_[n] * labels_[n * columns_ + column];
    }
  }
  ExplainedVariance variance;
  for (std::size_t group = 0; group < counts.size(); ++group) {
    if (counts[group] > 0) {
      ++variance.groups;
      for (const double sum : std::span(sums).subspan(group * columns_, columns_)) {
        variance.squares += sum * sum / counts[group];
      }
    }
  }
  return variance;
}

}  // namespace gradmill::ml
