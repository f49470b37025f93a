#include "ml/ensemble/ensemble_selection.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <functional>

#include "ml/metrics/losses.h"
#include "ml/numerics/exact_math.h"

namespace gradmill::ml {
namespace {

std::size_t held_out_width(const HeldOut& model) {
  return model.outputs.size() / std::max<std::size_t>(model.rows.size(), 1);
}

double held_out_weight(const HeldOut& model, std::size_t row) {
  return model.weights.empty() ? 1.0 : model.weights[row];
}

void tempered_softmax(std::span<double> logits, double inverse_temperature) {
  for (double& logit : logits) {
    logit *= inverse_temperature;
  }
  if (!exact_softmax(logits)) {
    std::ranges::fill(logits, 1 / static_cast<double>(logits.size()));
  }
}

/// Returns Newton's step for the inverse temperature, in which the log loss is convex.
double temperature_step(const HeldOut& model, double inverse_temperature) {
  const std::size_t width = held_out_width(model);
  std::vector<double> probabilities;
  double slope = 0;
  double curvature = 0;
  for (std::size_t row = 0; row < model.rows.size(); ++row) {
    const std::span<const double> logits(&model.outputs[row * width], width);
    probabilities.assign(logits.begin(), logits.end());
    tempered_softmax(probabilities, inverse_temperature);
    double mean = 0;
    double square = 0;
    for (std::size_t k = 0; k < width; ++k) {
      const double margin = logits[k] - logits[static_cast<std::size_t>(model.truth[row])];
      mean += probabilities[k] * margin;
      square += probabilities[k] * margin * margin;
    }
    slope += held_out_weight(model, row) * mean;
    curvature += held_out_weight(model, row) * (square - mean * mean);
  }
  const double step = -slope / std::max(curvature, 1e-12);
  return std::isnan(step) ? 0 : step;
}

/// Returns the values on which the loss depends: each row's probability of its true class, or each
/// residual. Averaging models averages these values.
std::vector<double> loss_terms(const HeldOut& model, Objective objective) {
  const std::size_t width = held_out_width(model);
  std::vector<double> terms(model.truth.size());
  for (std::size_t n = 0; n < terms.size(); ++n) {
    terms[n] = has_classes(objective)
                   ? model.outputs[n * width + static_cast<std::size_t>(model.truth[n])]
                   : model.outputs[n] - model.truth[n];
  }
  return terms;
}

/// Returns the loss on the rows of `model` if its loss_terms() are term(0), term(1) and so on.
double loss_of_terms(const HeldOut& model, Objective objective, const auto& term) {
  const std::size_t per_row = has_classes(objective) ? 1 : held_out_width(model);
  WeightedMean loss;
  for (std::size_t row = 0; row < model.rows.size(); ++row) {
    const double weight = held_out_weight(model, row);
    for (std::size_t k = 0; k < per_row; ++k) {
      const double value = term(row * per_row + k);
      loss.add(has_classes(objective) ? log_loss(value) : value * value, weight);
    }
  }
  return loss.total_weight > 0 ? loss.value() : 0;
}

}  // namespace

double calibrate(HeldOut& classifier) {
  constexpr double kTolerance = 0.01;
  constexpr int kIterationsMax = 16;
  double low = 0.25;
  double high = 2;
  double inverse = 1;
  // Newton's method, which bisects if a step would leave the bracket.
  for (int n = 0; n < kIterationsMax; ++n) {
    const double before = inverse;
    const double next = before + temperature_step(classifier, before);
    (next > before ? low : high) = before;
    inverse = next >= low && next <= high ? next : (low + high) / 2;
    if (std::abs(inverse - before) < kTolerance) {
      break;
    }
  }
  const std::size_t width = held_out_width(classifier);
  for (std::size_t row = 0; row < classifier.rows.size(); ++row) {
    tempered_softmax({&classifier.outputs[row * width], width}, inverse);
  }
  return inverse;
}

double held_out_loss(const HeldOut& model, Objective objective) {
  const std::vector<double> terms = loss_terms(model, objective);
  return loss_of_terms(model, objective, [&](std::size_t n) { return terms[n]; });
}

std::vector<double> greedy_weights(std::span<const HeldOut> models, Objective objective) {
  constexpr int kSelectionSteps = 16;
  if (models.size() == 1) {
    return {1.0};
  }
  std::vector<std::vector<double>> terms;
  terms.reserve(models.size());
  for (const HeldOut& model : models) {
    terms.push_back(loss_terms(model, objective));
  }
  std::vector<double> weights(models.size());
  std::vector<double> losses(models.size());
  std::vector<double> sum(terms.front().size());
  for (int step = 1; step <= kSelectionSteps; ++step) {
    std::ranges::transform(terms, losses.begin(), [&](const std::vector<double>& added) {
      return loss_of_terms(
          models.front(), objective, [&](std::size_t n) { return (sum[n] + added[n]) / step; });
    });
    const auto best = static_cast<std::size_t>(std::ranges::min_element(losses) - losses.begin());
    std::ranges::transform(sum, terms[best], sum.begin(), std::plus<>());
    weights[best] += 1.0 / kSelectionSteps;
  }
  return weights;
}

}  // namespace gradmill::ml
