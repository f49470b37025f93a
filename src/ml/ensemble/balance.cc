#include "ml/ensemble/balance.h"

#include <algorithm>
#include <cmath>
#include <numeric>
#include <utility>

#include "ml/numerics/exact_math.h"

namespace gradmill::ml {
namespace {

bool has_log_offsets(const Problem& problem) {
  return has_logit_offsets(problem) || problem.target_min >= 0;
}

/// The weighted mean of one output in a sample, and the mean that it should have there.
struct OutputBalance {
  double predicted = 0;
  double wanted = 0;
};

OutputBalance output_balance(const Problem& problem,
                             const HeldOut& sample,
                             std::size_t k,
                             double mean_of_all) {
  const std::size_t width = problem.outputs;
  const auto truth = [&](std::size_t row) {
    return has_classes(problem.objective)
               ? static_cast<double>(sample.truth[row] == static_cast<double>(k))
               : sample.truth[row * width + k];
  };
  double weight = 0;
  double predicted = 0;
  double actual = 0;
  for (std::size_t row = 0; row < sample.rows.size(); ++row) {
    weight += sample.weight(row);
    predicted += sample.weight(row) * sample.outputs[row * width + k];
    actual += sample.weight(row) * truth(row);
  }
  predicted /= weight;
  actual /= weight;
  double covariance = 0;
  double variance = 0;
  for (std::size_t row = 0; row < sample.rows.size(); ++row) {
    const double deviation = truth(row) - actual;
    covariance += sample.weight(row) * deviation * (sample.outputs[row * width + k] - predicted);
    variance += sample.weight(row) * deviation * deviation;
  }
  // The regression estimator of survey sampling: a sample whose targets are high by chance also has
  // high predictions, but only as far as the model explains those targets.
  const double slope = covariance / variance;
  const double explained = std::isfinite(slope) ? std::clamp(slope, 0.0, 1.0) : 0;
  return {predicted, mean_of_all + explained * (actual - mean_of_all)};
}

/// Maximises the likelihood of the offsets by Newton's method with a diagonal Hessian.
std::vector<double> logit_offsets(const Problem& problem,
                                  const HeldOut& sample,
                                  std::span<const double> wanted) {
  constexpr int kIterationsMax = 32;
  constexpr double kTolerance = 1e-4;
  // If the classes are separated, their shares say nothing about the offsets. This ridge penalty
  // keeps them small there, and leaves a total wrong by a fraction of one row.
  const double ridge = 0.25 / static_cast<double>(sample.rows.size());
  // All logits of a softmax move at once. Twice the diagonal bounds their Hessian.
  const double bound = problem.is_multi_label ? 1 : 2;
  const std::size_t width = problem.outputs;
  std::vector<double> offsets(width);
  for (int iteration = 0; iteration < kIterationsMax; ++iteration) {
    std::vector<double> outputs = sample.outputs;
    shift_outputs(problem, offsets, outputs);
    std::vector<double> sums(width);
    std::vector<double> curvatures(width);
    double weight = 0;
    for (std::size_t row = 0; row < sample.rows.size(); ++row) {
      weight += sample.weight(row);
      for (std::size_t k = 0; k < width; ++k) {
        const double probability = outputs[row * width + k];
        sums[k] += sample.weight(row) * probability;
        curvatures[k] += sample.weight(row) * probability * (1 - probability);
      }
    }
    double largest = 0;
    for (std::size_t k = 0; k < width; ++k) {
      const double slope = sums[k] / weight - wanted[k] + ridge * offsets[k];
      const double step = std::clamp(slope / (bound * curvatures[k] / weight + ridge), -1.0, 1.0);
      offsets[k] -= step;
      largest = std::max(largest, std::abs(step));
    }
    if (largest < kTolerance) {
      break;
    }
  }
  return offsets;
}

}  // namespace

bool has_logit_offsets(const Problem& problem) {
  return has_classes(problem.objective) || problem.is_multi_label;
}

std::vector<double> balancing_offsets(const Problem& problem,
                                      const HeldOut& sample,
                                      std::span<const double> means) {
  std::vector<double> offsets(problem.outputs);
  if (sample.rows.empty()) {
    return offsets;
  }
  std::vector<double> wanted;
  for (std::size_t k = 0; k < offsets.size(); ++k) {
    const OutputBalance balance = output_balance(problem, sample, k, means[k]);
    wanted.push_back(balance.wanted);
    if (const double ratio = balance.wanted / balance.predicted; has_log_offsets(problem)) {
      offsets[k] = std::isnormal(ratio) && ratio > 0 ? exact_log(ratio) : 0;
    } else if (const double gap = balance.wanted - balance.predicted; std::isfinite(gap)) {
      offsets[k] = gap;
    }
  }
  if (has_classes(problem.objective)) {
    const double sum = std::accumulate(wanted.begin(), wanted.end(), 0.0);
    std::ranges::transform(wanted, wanted.begin(), [sum](double share) { return share / sum; });
  }
  return has_logit_offsets(problem) ? logit_offsets(problem, sample, wanted) : offsets;
}

Problem shifted_problem(Problem problem, std::span<const double> offsets) {
  if (offsets.empty() || has_logit_offsets(problem)) {
    return problem;
  }
  auto& [mean, deviation] = problem.standardization;
  mean.resize(problem.row_width + offsets.size(), 0);
  deviation.resize(mean.size(), 1);
  // Every link that estimates a mean is either mean + deviation * z or mean * exp(z).
  for (std::size_t k = 0, column = problem.row_width; k < offsets.size(); ++k, ++column) {
    if (has_log_offsets(problem)) {
      mean[column] *= exact_exp(offsets[k]);
      deviation[column] *= exact_exp(offsets[k]);
    } else {
      mean[column] += offsets[k];
    }
  }
  return problem;
}

void shift_members(const Problem& problem,
                   std::span<const double> offsets,
                   std::span<WeightedMember> members) {
  if (offsets.empty() || !has_logit_offsets(problem)) {
    return;
  }
  for (WeightedMember& weighted : members) {
    if (MemberPtr shifted = weighted.member->with_logit_offsets(offsets)) {
      weighted.member = std::move(shifted);
    }
  }
}

void shift_outputs(const Problem& problem,
                   std::span<const double> offsets,
                   std::span<double> outputs) {
  std::vector<double> factors(offsets.begin(), offsets.end());
  if (has_log_offsets(problem)) {
    exact_exp(factors);
  }
  for (std::size_t at = 0; !offsets.empty() && at < outputs.size(); at += offsets.size()) {
    const std::span<double> row = outputs.subspan(at, offsets.size());
    double sum = 0;
    for (std::size_t k = 0; k < row.size(); ++k) {
      const double shifted = has_log_offsets(problem) ? row[k] * factors[k] : row[k] + offsets[k];
      row[k] = problem.is_multi_label ? shifted / (shifted + (1 - row[k])) : shifted;
      sum += shifted;
    }
    if (has_classes(problem.objective)) {
      std::ranges::transform(row, row.begin(), [sum](double value) { return value / sum; });
    }
  }
}

}  // namespace gradmill::ml
