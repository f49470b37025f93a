// Calibrates and weights models by their held-out predictions, bit-identically on every machine.
// The loss is the log loss or the mean squared error, with the rows' sample weights.
#pragma once

#include <span>
#include <vector>

#include "ml/ensemble/fit_record.h"

namespace gradmill::ml {

/// Converts a classifier's logits to probabilities by temperature scaling (Guo et al. 2017).
/// Returns the inverse temperature, which minimises the loss within [0.25, 2].
double calibrate(HeldOut& classifier);

/// Returns the loss of probabilities or predicted values, or 0 if there are no rows.
[[nodiscard]] double held_out_loss(const HeldOut& model, Objective objective);

/// Returns weights that sum to 1, by 16 steps of greedy selection with replacement (Caruana et al.
/// 2004). Ties go to the earlier model. There must be a model, and all must have the same rows.
[[nodiscard]] std::vector<double> greedy_weights(std::span<const HeldOut> models,
                                                 Objective objective);

}  // namespace gradmill::ml
