#include "ml/learners/trees/boosting_loss.h"

#include <algorithm>
#include <cmath>
#include <numeric>

#include "ml/learners/trees/tree_member.h"
#include "ml/metrics/losses.h"
#include "ml/numerics/exact_math.h"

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
  std::vector<double> repeated(rows.size() * width_);
  std::vector<float> gradients(repeated.size());
  std::vector<float> hessians(repeated.size());
  for (int step = 0; step < kNewtonSteps; ++step) {
    for (auto row = repeated.begin(); row != repeated.end();) {
      row = std::ranges::copy(margins, row).out;
    }
    differentiate(rows, repeated.data(), 1, gradients.data(), hessians.data());
    std::vector<double> slopes(width_);
    std::vector<double> curvatures(width_, 1e-300);
    for (std::size_t at = 0; at < repeated.size(); at += width_) {
      for (std::size_t k = 0; k < width_; ++k) {
        slopes[k] += gradients[at + k];
        curvatures[k] += hessians[at + k];
      }
    }
    for (std::size_t k = 0; k < width_; ++k) {
      margins[k] -= std::clamp(slopes[k] / curvatures[k], -1.0, 1.0);
    }
  }
  return {margins.begin(), margins.end()};
}

void BoostingLoss::predict_classes(std::span<const double> margins) {
  probabilities_.resize(margins.size());
  if (width_ == 1) {
    std::ranges::transform(margins, probabilities_.begin(), std::negate());
    exact_exp(probabilities_);
    std::ranges::transform(
        probabilities_, probabilities_.begin(), [](double odds) { return 1 / (1 + odds); });
    return;
  }
  for (std::size_t at = 0; at < margins.size(); at += width_) {
    const double largest = std::ranges::max(margins.subspan(at, width_));
    for (std::size_t k = at; k < at + width_; ++k) {
      probabilities_[k] = margins[k] - largest;
    }
  }
  exact_exp(probabilities_);
  for (std::size_t at = 0; at < margins.size(); at += width_) {
    const std::span<double> row(&probabilities_[at], width_);
    const double sum = std::accumulate(row.begin(), row.end(), 0.0);
    std::ranges::transform(row, row.begin(), [sum](double value) { return value / sum; });
  }
}

void BoostingLoss::differentiate(std::span<const std::uint32_t> rows,
                                 const double* margins,
                                 double scale,
                                 float* gradients,
                                 float* hessians) {
  if (!has_classes(config_.problem.objective)) {
    const bool is_squared = config_.output.link == Link::kIdentity;  // Saves two calls per row.
    for (const std::uint32_t row : rows) {
      for (std::size_t k = 0; k < width_; ++k, ++margins) {
        const LinkLoss at = is_squared ? LinkLoss{0, samples_.targets(row)[k] - *margins}
                                       : target_loss(row, k, *margins);
        *gradients++ = static_cast<float>(-scale * weight(row) * at.negative_gradient);
        *hessians++ = static_cast<float>(scale * weight(row) * at.curvature);
      }
    }
    return;
  }
  // All logits of a softmax move at once. Twice the diagonal bounds their Hessian.
  const double bound = width_ == 1 ? 1 : 2;
  constexpr std::size_t kCachedRows = 256;
  for (std::size_t first = 0; first < rows.size(); first += kCachedRows) {
    const auto block = rows.subspan(first, std::min(kCachedRows, rows.size() - first));
    predict_classes({margins + first * width_, block.size() * width_});
    for (const double* p = probabilities_.data(); const std::uint32_t row : block) {
      const double factor = scale * weight(row);
      for (std::size_t label = outputs_.size() - width_; label < outputs_.size(); ++label, ++p) {
        const auto truth = static_cast<double>(std::cmp_equal(label, samples_.labels()[row]));
        *gradients++ = static_cast<float>(factor * (*p - truth));
        *hessians++ = static_cast<float>(factor * bound * *p * (1 - *p));
      }
    }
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
  return {loss.value(), error.value()};
}

}  // namespace gradmill::ml
