// Validates the configuration of a network.
#pragma once

#include "ml/problem.h"
#include "ml/training_config.h"

namespace gradmill::ml {

/// Checks limits, ranges and combinations of fields. Throws Error(kInvalidInput) naming the field.
void check_config(const TrainingConfig& rule);

/// The part of check_config() that applies to every learner: the standardization and the link.
void check_problem(const Problem& problem, const OutputTransform& output);

}  // namespace gradmill::ml
