// Fits an MLP in rounds; docs/design/training.md explains the algorithm.
#pragma once

#include <memory>

#include "ml/ensemble/fit_in_rounds.h"
#include "ml/training_config.h"

namespace gradmill::ml {

/// The division of a fit's epochs into rounds.
struct RoundSchedule {
  std::uint32_t rounds = 1;
  std::uint32_t steps = 1;  ///< Of each shard in each round.
};

/// Returns the shortest rounds whose counted computation far outweighs their communication, but
/// enough of them for averaging to converge. `shard_rows` must not be empty.
[[nodiscard]] RoundSchedule round_schedule(const TrainingConfig& rule,
                                           std::span<const std::uint64_t> shard_rows);

/// Returns local SGD with an outer Nesterov step (DiLoCo, Douillard et al. 2023), or null if `rule`
/// is not that of an ensemble member. `rule` must pass check_config().
[[nodiscard]] std::shared_ptr<const FitInRounds> mlp_in_rounds(const TrainingConfig& rule);

}  // namespace gradmill::ml
