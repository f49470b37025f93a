// The boosted trees of the default recipe. bench/NOTES.md has the experiments behind them.
#pragma once

#include <vector>

#include "ml/learners/trees/tree_config.h"
#include "pipeline/plan/ladder.h"
#include "pipeline/plan/recipe.h"

namespace gradmill::pipeline {

/// Returns whether trees are worth their time unless the user asks for them. Unlike a network's,
/// that time grows with the product of columns and classes.
[[nodiscard]] bool are_trees_affordable(const DataShape& data);

/// Returns at least one candidate with `folds` folds.
[[nodiscard]] std::vector<ml::TreeConfig> tree_candidates(const DataShape& data,
                                                          const TrainingOptions& options,
                                                          std::uint32_t folds);

/// Returns trees for a table whose fits do not run in rounds.
[[nodiscard]] ml::TreeConfig make_trees(const TreeRecipe& recipe,
                                        const DataShape& data,
                                        const TrainingOptions& options,
                                        std::uint32_t folds);

}  // namespace gradmill::pipeline
