// Sizes a hyperparameter search to a time budget. No other part of a plan depends on timing.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "ml/shard.h"
#include "ml/training_rule.h"

namespace gradmill::engine {

/// Estimates how many hyperparameter search candidates one core of this machine can evaluate within
/// `budget`, leaving time to train the final ensemble on `rows` rows. Returns 0 if no search fits.
///
/// The estimate times training on `sample`, a few hundred encoded rows, and assumes that no
/// training run stops early.
[[nodiscard]] std::uint32_t candidates_within_budget(std::chrono::duration<double> budget,
                                                     const ml::TrainingRule& rule,
                                                     std::size_t rows,
                                                     const ml::Shard& sample);

/// Estimates the relative cost of training each of a job's networks (hyperparameter search trials,
/// then ensemble members) on `rows` rows.
[[nodiscard]] std::vector<double> estimate_fit_costs(const ml::TrainingRule& rule,
                                                     std::size_t rows);

}  // namespace gradmill::engine
