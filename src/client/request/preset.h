// What a preset fills in for a job of rounds. Without rounds it is an effort of engine/recipe.h.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "ml/server_optimizer.h"
#include "ml/training_rule.h"

namespace gradmill::client {

/// A whole recipe, chosen on training shards held out in turn; it suits any data set of about the
/// size of the letters. What the user says wins over each field.
struct Preset {
  std::string_view name;
  std::uint32_t rounds = 0;
  std::vector<std::uint32_t> hidden;
  bool standardize = false;
  ml::TrainingRule rule;  ///< All but what needs the data. Its optimiser is never kGd.
  ml::ServerRule server;
  std::uint32_t validate_every = 1;  ///< Rounds.
};

/// The presets, all with different names.
[[nodiscard]] std::span<const Preset> presets();

}  // namespace gradmill::client
