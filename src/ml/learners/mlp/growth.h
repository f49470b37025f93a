// Derives larger MLP candidates from those that a job lists, and estimates their cost.
#pragma once

#include <cstdint>

#include "ml/training_config.h"

namespace gradmill::ml {

/// Estimates the floating-point operations of one fit on `rows` rows, without early stopping.
[[nodiscard]] double fit_work(const TrainingConfig& rule, std::uint64_t rows);

/// Returns a wider network that trains twice as long.
[[nodiscard]] TrainingConfig grown_config(TrainingConfig rule);
/// Returns the next step of gradual growth: more epochs, and a wider narrowest layer.
[[nodiscard]] TrainingConfig widened_config(TrainingConfig rule);

}  // namespace gradmill::ml
