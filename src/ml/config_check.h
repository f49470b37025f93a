// Validates the configuration of a network.
#pragma once

#include "ml/training_config.h"

namespace gradmill::ml {

/// Checks limits, ranges and combinations of fields. Throws Error(kInvalidInput) naming the field.
void check_config(const TrainingConfig& rule);

}  // namespace gradmill::ml
