// Helpers for tests that iterate over all hyperparameters.
#pragma once

#include "ml/config/hyperparameters.h"

namespace gradmill::ml {

/// Returns a valid value for the hyperparameter that differs from its default.
inline double other_value(const Hyperparameter& parameter) {
  return parameter.range.whole ? 3 : 0.25;
}

/// Sets the hyperparameter to a non-default value and adjusts dependent settings to stay valid.
inline void set_other_value(const Hyperparameter& parameter, TrainingConfig& rule) {
  if (parameter.name == "epochs" || parameter.name == "members") {
    rule.steps_per_round = 0;
    rule.epochs = 1;
  }
  parameter.set(rule, other_value(parameter));
}

}  // namespace gradmill::ml
