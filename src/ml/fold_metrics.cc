#include "ml/fold_metrics.h"

#include <algorithm>
#include <cstddef>
#include <limits>
#include <span>
#include <utility>
#include <vector>

#include "ml/exact_math.h"

namespace gradmill::ml {
namespace {

/// Returns the squared distance from a row's regression targets or one-hot label.
template <class T>
double squared_distance(const SampleRows<T>& samples,
                        std::size_t row,
                        std::span<const double> predicted) {
  double sum = 0;
  for (std::size_t k = 0; k < predicted.size(); ++k) {
    const T truth = samples.target_count() > 0
                        ? samples.targets(row)[k]
                        : static_cast<T>(std::cmp_equal(samples.labels()[row], k));
    const double residual = predicted[k] - truth;
    sum += residual * residual;
  }
  return sum;
}

/// Returns one row's label-smoothed cross-entropy and overwrites `logits` with probabilities.
double smoothed_cross_entropy(std::int32_t label, double smoothing, std::span<double> logits) {
  constexpr double kLeast = 1e-6;
  if (!exact_softmax(logits)) {
    return std::numeric_limits<double>::infinity();
  }
  const double off_target = smoothing / static_cast<double>(logits.size());
  double sum = 0;
  for (std::size_t k = 0; k < logits.size(); ++k) {
    sum -= (off_target + (std::cmp_equal(k, label) ? 1 - smoothing : 0)) *
           exact_log(logits[k] + kLeast);
  }
  return sum;
}

/// Returns the unweighted metrics of one row. `scratch` has one element per output.
template <class T>
FoldMetrics evaluate_held_out_row(const TrainingRule& rule,
                                  const SampleRows<T>& samples,
                                  std::size_t row,
                                  const T* outputs,
                                  std::span<double> scratch) {
  std::copy_n(outputs, scratch.size(), scratch.begin());
  if (samples.target_count() > 0) {
    const double squares = squared_distance(samples, row, scratch);
    // A search candidate may have fewer features than the standardisation, so count from its end.
    const Standardization& stats = rule.standardization;
    const std::size_t first_target = stats.empty() ? 0 : stats.mean.size() - scratch.size();
    const std::span<const T> targets(samples.targets(row), scratch.size());
    return {squares, squares, row_error(targets, outputs, stats, first_target)};
  }
  const std::int32_t label = samples.labels()[row];
  const auto predicted =
      static_cast<std::int32_t>(std::max_element(scratch.begin(), scratch.end()) - scratch.begin());
  const double loss = smoothed_cross_entropy(label, rule.label_smoothing, scratch);
  return {loss, squared_distance(samples, row, scratch), row_error(label, predicted)};
}

}  // namespace

template <class T>
FoldMetrics evaluate_fold(const TrainingRule& rule,
                          const SampleRows<T>& samples,
                          const Fold& fold,
                          GradientKernel<T>& kernel,
                          const T* parameters) {
  const std::size_t outputs = rule.topology.outputs();
  const std::size_t stride = fold.fold_count;
  std::vector<T> predicted;
  std::vector<double> scratch(outputs);
  FoldMetrics sums;
  double weights = 0;
  std::uint64_t held_out = 0;
  for (std::size_t row = fold.first; row < samples.rows();) {
    const std::size_t rows =
        std::min(GradientKernel<T>::kMaxRowsPerPass, (samples.rows() - row + stride - 1) / stride);
    predicted.resize(rows * outputs);
    kernel.raw_outputs(
        samples.row(row), stride * samples.stride(), rows, parameters, predicted.data());
    for (std::size_t n = 0; n < rows; ++n, row += stride) {
      const FoldMetrics metrics =
          evaluate_held_out_row(rule, samples, row, &predicted[n * outputs], scratch);
      const double weight = samples.weights().empty() ? 1 : samples.weights()[row];
      sums.loss += weight * metrics.loss;
      sums.score += weight * metrics.score;
      sums.error += metrics.error;
      weights += weight;
    }
    held_out += rows;
  }
  return {sums.loss, sums.score / weights, metric_of(rule.objective, sums.error, held_out)};
}

template FoldMetrics evaluate_fold(const TrainingRule&,
                                   const SampleRows<float>&,
                                   const Fold&,
                                   GradientKernel<float>&,
                                   const float*);
template FoldMetrics evaluate_fold(const TrainingRule&,
                                   const SampleRows<double>&,
                                   const Fold&,
                                   GradientKernel<double>&,
                                   const double*);

}  // namespace gradmill::ml
