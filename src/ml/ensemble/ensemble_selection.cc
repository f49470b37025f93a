#include "ml/ensemble/ensemble_selection.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <optional>

#include "ml/ensemble/selection_loss.h"
#include "ml/numerics/exact_math.h"

namespace gradmill::ml {
namespace {

std::size_t held_out_width(const HeldOut& model) {
  return model.outputs.size() / std::max<std::size_t>(model.rows.size(), 1);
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
    slope += model.weight(row) * mean;
    curvature += model.weight(row) * (square - mean * mean);
  }
  const double step = -slope / std::max(curvature, 1e-12);
  return std::isnan(step) ? 0 : step;
}

/// Chooses the models of a blend one by one.
struct GreedySelector {
  BlendLoss metric;
  /// Decides among the models within `errors` standard errors of the best `metric`.
  std::optional<BlendLoss> steadier{};
  double errors = 0;
  /// Whether the root of `metric` multiplies the steadier loss. Extreme rows may be real, so a
  /// small gain on the others must not outweigh them.
  bool hedges = false;

  /// Adds the best of the `eligible` models to the blend, and returns its index.
  std::size_t add_best(std::span<const std::size_t> eligible) {
    std::vector<BlockLosses> losses(eligible.size());
    for (std::size_t n = 0; n < eligible.size(); ++n) {
      losses[n] = metric.with(eligible[n]);
    }
    const BlockLosses lowest = std::ranges::min(losses, {}, &BlockLosses::total);
    std::vector<double> costs(eligible.size(), HUGE_VAL);
    for (std::size_t n = 0; n < eligible.size(); ++n) {
      if (!losses[n].exceeds(lowest, errors)) {
        costs[n] = steadier ? steadier->with(eligible[n]).total() : 0;
        costs[n] *= hedges ? std::sqrt(losses[n].total()) : 1;
      }
    }
    const std::size_t best =
        eligible[static_cast<std::size_t>(std::ranges::min_element(costs) - costs.begin())];
    metric.add(best);
    if (steadier) {
      steadier->add(best);
    }
    return best;
  }
};

GreedySelector selector_for(std::span<const HeldOut> models,
                            Objective objective,
                            const SelectionGoal& goal) {
  const RowLoss loss = row_loss_of(objective, goal.metric);
  if (loss == RowLoss::kSquared) {
    // A lead that comes from k rows has at most about sqrt(k) standard errors.
    const RowLoss steadier = goal.spans_magnitudes ? RowLoss::kSymmetric : RowLoss::kAbsolute;
    return {{models, loss}, BlendLoss(models, steadier), 2, /*hedges=*/true};
  }
  if (loss == RowLoss::kLog && !goal.metric.empty() && goal.metric != "log_loss") {
    return {{models, goal}, BlendLoss(models, loss), 1};
  }
  return {{models, loss}};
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

double held_out_loss(const HeldOut& model, Objective objective, const SelectionGoal& goal) {
  return BlendLoss({&model, 1}, row_loss_of(objective, goal.metric)).with(0).total();
}

std::vector<double> greedy_weights(std::span<const HeldOut> models,
                                   Objective objective,
                                   const SelectionGoal& goal,
                                   std::span<const double> costs,
                                   double cost_max) {
  constexpr int kSelectionSteps = 16;
  if (models.size() == 1) {
    return {1.0};
  }
  GreedySelector selector = selector_for(models, objective, goal);
  std::vector<double> weights(models.size());
  double spare = costs.empty() ? 0 : std::max(cost_max, std::ranges::min(costs));
  const auto added_cost = [&](std::size_t n) {
    return costs.empty() || weights[n] > 0 ? 0 : costs[n];
  };
  for (int step = 0; step < kSelectionSteps; ++step) {
    std::vector<std::size_t> eligible;
    for (std::size_t n = 0; n < models.size(); ++n) {
      if (added_cost(n) <= spare) {
        eligible.push_back(n);
      }
    }
    const std::size_t best = selector.add_best(eligible);
    spare -= added_cost(best);
    weights[best] += 1.0 / kSelectionSteps;
  }
  return weights;
}

}  // namespace gradmill::ml
