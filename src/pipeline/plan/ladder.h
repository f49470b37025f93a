// The order in which the presets try candidates. `auto` trains the first few, and `accurate`,
// `best` and a budget go on through a fixed portfolio (Salinas and Erickson 2023) into a random
// search (Bergstra and Bengio 2012).
#pragma once

#include <cstdint>
#include <vector>

#include "pipeline/plan/candidate_recipe.h"
#include "pipeline/plan/recipe.h"

namespace gradmill::pipeline {

/// Returns the ml::InputLayout::cross_inputs of a candidate.
[[nodiscard]] std::uint32_t cross_inputs_for(Statistics statistics, const DataShape& data);

/// These suit a table in which many columns each add a little.
inline constexpr TreeRecipe kShallowTrees = {.depth = 4,
                                             .column_fraction = 0.25,
                                             .statistics = Statistics::kOfSingleColumns,
                                             .is_one_hot = true};

/// Returns the only network of the fast preset.
[[nodiscard]] NetworkRecipe fast_network(const DataShape& data);

/// Returns the networks that the default preset compares on a table.
[[nodiscard]] std::vector<NetworkRecipe> default_networks(const DataShape& data);

/// Returns the network of a job that compares none, because of its options or because it trains a
/// head. It is large enough for hard problems, since it has no chance to grow.
[[nodiscard]] NetworkRecipe single_network(const DataShape& data);

/// Returns a network with one hidden layer, for text.
[[nodiscard]] NetworkRecipe text_network(const DataShape& data, Effort effort);
/// Returns a linear model of the terms, which long texts with few labels favour.
[[nodiscard]] NetworkRecipe linear_text_model(const DataShape& data);

/// Returns the further candidate with this zero-based number. It depends only on the kind of task.
[[nodiscard]] CandidateRecipe further_candidate(const DataShape& data, std::uint32_t number);

/// Returns the number of further candidates that the options ask for.
[[nodiscard]] std::uint32_t further_candidate_count(const DataShape& data,
                                                    const TrainingOptions& options);

}  // namespace gradmill::pipeline
