// For tests that go through the whole table of hyper-parameters.
#pragma once

#include "ml/hyperparameters.h"

namespace gradmill::ml {

/// One in range that no rule starts with.
inline double other_value(const Hyperparameter& one) { return one.range.whole ? 3 : 0.25; }

/// Gives the rule such a value, and what must go with it.
inline void set_other_value(const Hyperparameter& one, TrainingRule& rule) {
  if (one.name == "epochs" || one.name == "members" || one.name == "search") {
    rule.steps_per_round = 0;
    rule.epochs = 1;
  }
  if (one.name == "search") {
    rule.members = 2;
    rule.activation = Activation::kRelu;
    rule.topology.units = {rule.topology.features(), 4, rule.topology.outputs()};
  }
  one.set(rule, other_value(one));
}

}  // namespace gradmill::ml
