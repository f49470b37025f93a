// Calibrates and weights models by their held-out predictions, bit-identically on every machine.
#pragma once

#include <span>
#include <vector>

#include "ml/ensemble/portfolio.h"

namespace gradmill::ml {

/// Converts a classifier's logits to probabilities by temperature scaling (Guo et al. 2017).
/// Returns the inverse temperature, which minimises the log loss within [0.25, 2].
double calibrate(HeldOut& classifier);

/// Returns the mean row_loss_of() of probabilities or predicted values, or 0 if there are no rows.
[[nodiscard]] double held_out_loss(const HeldOut& model,
                                   Objective objective,
                                   const SelectionGoal& goal);

/// Returns weights that sum to 1, by 16 steps of greedy selection with replacement (Caruana et al.
/// 2004). Ties go to the earlier model. There must be a model, and all must have the same rows.
///
/// A few extreme rows can dominate the RMSE, and metrics that count or rank rows are noisy. Each
/// step therefore finds the models that such a metric cannot tell from the best, and chooses among
/// them by a steadier loss: the product of RMSE and MAE, the relative error, or the log loss.
///
/// If the models have `costs`, those of the weighted models sum to at most `cost_max`. If every
/// model costs more, the cheapest gets all the weight.
[[nodiscard]] std::vector<double> greedy_weights(std::span<const HeldOut> models,
                                                 Objective objective,
                                                 const SelectionGoal& goal,
                                                 std::span<const double> costs = {},
                                                 double cost_max = 0);

}  // namespace gradmill::ml
