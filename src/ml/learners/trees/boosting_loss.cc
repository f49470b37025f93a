#include "ml/learners/trees/boosting_loss.h"

#include <algorithm>
#include <cmath>

#include "ml/learners/trees/tree_member.h"
#include "ml/metrics/losses.h"

namespace gradmill::ml {

void BoostingLoss::predict(const double* margins) {
  if (width_ < outputs_.size()) {
    outputs_[1] = OutputTransform{Link::kLogit}.apply(*margins, 0, 1);  // Half a softmax's work.
    outputs_[0] = 1 - outputs_[1];
    return;
  }
  write_tree_outputs(config_.problem, config_.output, margins, outputs_.data());
  if (has_classes(config_.problem.objective)) {
    static_cast<void>(exact_softmax(outputs_));  // A fit checks that its trees are finite.
  }
}

LinkLoss BoostingLoss::target_loss(std::uint32_t row, std::size_t k, double margin) const {
  const Link link = config_.output.link;
  return link_loss(link, samples_.link_target(link, row, k), margin);
}

std::vector<float> BoostingLoss::bias(std::span<const std::uint32_t> rows) {
  constexpr int kNewtonSteps = 8;
  std::vector<double> margins(width_);
  std::vector<float> gradients(width_);
  std::vector<float> hessians(width_);
  for (int step = 0; step < kNewtonSteps; ++step) {
    std::vector<double> slopes(width_);
    std::vector<double> curvatures(width_, 1e-300);
    for (const std::uint32_t row : rows) {
      differentiate(row, margins.data(), 1, gradients.data(), hessians.data());
      for (std::size_t k = 0; k < width_; ++k) {
        slopes[k] += weight(row) * gradients[k];
        curvatures[k] += weight(row) * hessians[k];
      }
    }
    for (std::size_t k = 0; k < width_; ++k) {
      margins[k] -= std::clamp(slopes[k] / curvatures[k], -1.0, 1.0);
    }
  }
  return {margins.begin(), margins.end()};
}

void BoostingLoss::differentiate(
    std::uint32_t row, const double* margins, double factor, float* gradients, float* hessians) {
  if (!has_classes(config_.problem.objective)) {
    for (std::size_t k = 0; k < width_; ++k) {
      const LinkLoss at = target_loss(row, k, margins[k]);
      gradients[k] = static_cast<float>(-factor * at.negative_gradient);
      hessians[k] = static_cast<float>(factor * at.curvature);
    }
    return;
  }
  predict(margins);
  // All logits of a softmax move at once. Twice the diagonal bounds their Hessian.
  const double bound = width_ == 1 ? 1 : 2;
  for (std::size_t k = 0, label = outputs_.size() - width_; k < width_; ++k, ++label) {
    const double p = outputs_[label];
    const double truth = std::cmp_equal(label, samples_.labels()[row]) ? 1 : 0;
    gradients[k] = static_cast<float>(factor * (p - truth));
    hessians[k] = static_cast<float>(factor * bound * p * (1 - p));
  }
}

BoostingLoss::Means BoostingLoss::evaluate(std::span<const std::uint32_t> rows,
                                           const double* margins) {
  WeightedMean loss;
  WeightedMean error;
  for (const std::uint32_t row : rows) {
    predict(margins);
    if (has_classes(config_.problem.objective)) {
      const std::int32_t label = samples_.labels()[row];
      loss.add(log_loss(outputs_[static_cast<std::size_t>(label)]), weight(row));
      error.add(zero_one_loss(label, most_probable_class(std::span(outputs_))), weight(row));
    }
    for (std::size_t k = 0; k < samples_.target_count(); ++k) {
      const double residual = outputs_[k] - samples_.raw_targets(row)[k];
      loss.add(target_loss(row, k, margins[k]).loss, weight(row));
      error.add(residual * residual, weight(row));
    }
    margins += width_;
  }
  return {loss.value(), metric_of(config_.problem.objective, error.value(), 1)};
}

}  // namespace gradmill::ml
