// Compares the option monotone with the trends in the training rows.
#pragma once

#include <cstddef>

#include "pipeline/plan/planning.h"

namespace gradmill::pipeline {

/// Throws Error(kInvalidInput) if the label clearly moves against `direction` (1 or -1) as the
/// encoder's numeric column with the index `column` rises. Such a constraint would erase the
/// column. The encoder must be fitted, and a classifier must have two classes.
void check_monotone_direction(const Planning& planning, std::size_t column, int direction);

}  // namespace gradmill::pipeline
