#include "ml/ensemble/fold_metrics.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <limits>
#include <span>
#include <utility>
#include <vector>

#include "ml/ensemble/fit_start.h"
#include "ml/metrics/losses.h"
#include "ml/numerics/exact_math.h"

namespace gradmill::ml {
namespace {

/// Returns the unweighted metrics of one row, and overwrites `logits` with probabilities.
FoldMetrics class_row_metrics(std::int32_t label, double smoothing, std::span<double> logits) {
  constexpr double kLeast = 1e-6;
  constexpr double kOverflow = std::numeric_limits<double>::infinity();
  const std::int32_t predicted = most_probable_class(logits);
  if (!exact_softmax(logits)) {
    return {kOverflow, kOverflow, kOverflow, kOverflow};
  }
  FoldMetrics metrics = {.squares = brier_score(label, logits),
                         .error = zero_one_loss(label, predicted)};
  const double off_target = smoothing / static_cast<double>(logits.size());
  for (std::size_t k = 0; k < logits.size(); ++k) {
    const double truth = std::cmp_equal(k, label) ? 1 : 0;
    if (const double target = off_target + truth * (1 - smoothing); target > 0) {
      metrics.loss -= target * exact_log(logits[k] + kLeast);
    }
  }
  return metrics;
}

template <class T>
FoldMetrics regression_row_metrics(const OutputTransform& output,
                                   const SampleRows<T>& samples,
                                   std::size_t row,
                                   std::span<const double> outputs) {
  FoldMetrics metrics;
  for (std::size_t k = 0; k < outputs.size(); ++k) {
    const double residual = samples.prediction(output, outputs[k], k) - samples.raw_targets(row)[k];
    const double scaled =
        residual / (output.link == Link::kLogit ? 1 : samples.target_deviation(k));
    const double target = samples.link_target(output.link, row, k);
    metrics.loss += 2 * link_loss(output.link, target, outputs[k]).loss;
    metrics.squares += scaled * scaled;
    metrics.error += residual * residual / static_cast<double>(outputs.size());
  }
  return metrics;
}

/// Calls f(row, outputs) with the `width` raw outputs of each of `rows`.
template <class T, class F>
void for_each_output_row(const SampleRows<T>& samples,
                         std::span<const std::uint32_t> rows,
                         GradientKernel<T>& kernel,
                         const T* parameters,
                         std::size_t width,
                         const F& f) {
  constexpr std::size_t kRowsPerPass = 128;  // More would spread the kernel's training buffers.
  std::vector<T> predicted(kRowsPerPass * width);
  std::vector<double> outputs(width);
  for (std::size_t first = 0; first < rows.size(); first += kRowsPerPass) {
    const auto pass = rows.subspan(first, std::min(kRowsPerPass, rows.size() - first));
    kernel.sample_outputs(samples, pass, parameters, predicted.data());
    for (std::size_t n = 0; n < pass.size(); ++n) {
      std::copy_n(&predicted[n * width], width, outputs.begin());
      f(pass[n], std::span(outputs));
    }
  }
}

}  // namespace

FoldMetrics pooled_metrics(std::span<const FoldMetrics> parts, Objective objective) {
  FoldMetrics all;
  for (const FoldMetrics& part : parts) {
    all.loss += part.loss;
    all.squares += part.weight * part.squares;
    all.score += part.weight * part.score;
    all.error += part.weight * (has_classes(objective) ? part.error : part.error * part.error);
    all.rows += part.rows;
    all.weight += part.weight;
  }
  all.squares /= all.weight;
  all.score /= all.weight;
  all.error = metric_of(objective, all.error / all.weight, 1);
  return all;
}

double noise_margin(std::uint64_t rows) {
  return std::min(0.05, 3 / std::sqrt(static_cast<double>(rows + 1)));
}

template <class T>
FoldMetrics evaluate_fold(const TrainingConfig& rule,
                          const SampleRows<T>& samples,
                          std::span<const std::uint32_t> rows,
                          GradientKernel<T>& kernel,
                          const T* parameters) {
  WeightedMean loss;
  WeightedMean squares;
  WeightedMean errors;
  const auto add = [&](std::uint32_t row, std::span<double> outputs) {
    const FoldMetrics metrics =
        has_classes(rule.objective)
            ? class_row_metrics(samples.labels()[row], rule.label_smoothing, outputs)
            : regression_row_metrics(rule.output, samples, row, outputs);
    const double weight = samples.weights().empty() ? 1 : samples.weights()[row];
    loss.add(metrics.loss, weight);
    squares.add(metrics.squares, weight);
    errors.add(metrics.error, weight);
  };
  for_each_output_row(samples, rows, kernel, parameters, rule.topology.outputs(), add);
  const Link link = rule.output.link;
  const bool ranks_by_squares = link == Link::kIdentity || link == Link::kLogit;
  return {.loss = loss.sum,
          .squares = (ranks_by_squares || link == Link::kLog ? squares : loss).value(),
          .score = (ranks_by_squares ? squares : loss).value(),
          .error = metric_of(rule.objective, errors.value(), 1),
          .rows = rows.size(),
          .weight = loss.total_weight};
}

template <class T>
HeldOut predict_fold(const TrainingConfig& rule,
                     const SampleRows<T>& samples,
                     std::span<const std::uint32_t> rows,
                     GradientKernel<T>& kernel,
                     const T* parameters,
                     std::uint64_t values_max) {
  const std::size_t width = rule.topology.outputs();
  HeldOut held_out = held_out_truth(samples, rows, values_max / width);
  const auto append = [&](std::uint32_t /*row*/, std::span<double> outputs) {
    for (std::size_t k = 0; k < samples.target_count(); ++k) {
      outputs[k] = samples.prediction(rule.output, outputs[k], k);
    }
    held_out.outputs.insert(held_out.outputs.end(), outputs.begin(), outputs.end());
  };
  for_each_output_row(samples, held_out.rows, kernel, parameters, width, append);
  return held_out;
}

template FoldMetrics evaluate_fold(const TrainingConfig&,
                                   const SampleRows<float>&,
                                   std::span<const std::uint32_t>,
                                   GradientKernel<float>&,
                                   const float*);
template FoldMetrics evaluate_fold(const TrainingConfig&,
                                   const SampleRows<double>&,
                                   std::span<const std::uint32_t>,
                                   GradientKernel<double>&,
                                   const double*);
template HeldOut predict_fold(const TrainingConfig&,
                              const SampleRows<float>&,
                              std::span<const std::uint32_t>,
                              GradientKernel<float>&,
                              const float*,
                              std::uint64_t);
template HeldOut predict_fold(const TrainingConfig&,
                              const SampleRows<double>&,
                              std::span<const std::uint32_t>,
                              GradientKernel<double>&,
                              const double*,
                              std::uint64_t);

}  // namespace gradmill::ml
