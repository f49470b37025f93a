// Presets for round-based training. For other jobs, --preset selects a variant of the default
// recipe in pipeline/plan/recipe.h.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "ml/training/server_optimizer.h"
#include "ml/training_config.h"

namespace gradmill::pipeline {

/// A complete set of hyperparameters for round-based training. Explicit options override each
/// field. The values were cross-validated on data/letters and suit data sets of a similar size.
struct Preset {
  std::string_view name;
  std::uint32_t rounds = 0;
  std::vector<std::uint32_t> hidden;
  bool standardize = false;
  /// The preset's data-independent hyperparameters. The optimiser always uses mini-batches.
  ml::TrainingConfig rule;
  ml::ServerRule server;
  std::uint32_t validate_every = 1;  ///< The validation interval, in rounds.
};

/// Returns all hyperparameter presets. Their names are unique, and the first preset is the default.
[[nodiscard]] std::span<const Preset> presets();

}  // namespace gradmill::pipeline
