// Derives further MLP candidates from those that a job lists, and estimates their cost.
#pragma once

#include <cstdint>
#include <span>

#include "ml/training_config.h"

namespace gradmill::ml {

/// Estimates the floating-point operations of one fit on `rows` rows, without early stopping.
[[nodiscard]] double fit_work(const TrainingConfig& rule, std::uint64_t rows);

/// Returns a wider network that trains twice as long.
[[nodiscard]] TrainingConfig grown_config(TrainingConfig rule);
/// Returns the next step of gradual growth: more epochs, and a wider narrowest layer.
[[nodiscard]] TrainingConfig widened_config(TrainingConfig rule);

/// Returns trial `number` of a random search (Bergstra and Bengio 2012) around `rule`, which is
/// among the `listed` networks. Its work is at most that of the most expensive of them, or four
/// times that of the cheapest.
[[nodiscard]] TrainingConfig varied_config(TrainingConfig rule,
                                           std::span<const TrainingConfig* const> listed,
                                           std::uint32_t number);

}  // namespace gradmill::ml
