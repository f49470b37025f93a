#include "pipeline/options/preset.h"

#include <array>

namespace gradmill::pipeline {

// The values come from a search that was cross-validated over the training shards of the letters.
// Averaging four or five times per epoch halves the epochs to a given error.
std::span<const Preset> presets() {
  static const std::array<Preset, 2> all = {{
      {.name = "fast",
       .rounds = 62,
       .hidden = {256, 128},
       .standardize = true,
       .rule = {.optimizer = ml::Optimizer::kMomentum,
                .learning_rate = 0.6,
                .steps_per_round = 9,
                .batch_size = 32,
                .momentum = 0.8,
                .label_smoothing = 0.05,
                .schedule = ml::Schedule::kOneCycle},
       .server = {ml::ServerOptimizer::kMomentum, 1, 0.7},
       .validate_every = 4},
      {.name = "accurate",
       .rounds = 160,
       .hidden = {512, 256},
       .standardize = true,
       .rule = {.optimizer = ml::Optimizer::kMomentum,
                .learning_rate = 1,
                .steps_per_round = 12,
                .batch_size = 32,
                .momentum = 0.7,
                .weight_decay = 0.0005,
                .label_smoothing = 0.1,
                .schedule = ml::Schedule::kOneCycle},
       .server = {ml::ServerOptimizer::kMomentum, 1.2, 0.7},
       .validate_every = 8},
  }};
  return all;
}

}  // namespace gradmill::pipeline
