// The boosted trees of the default recipe.
#pragma once

#include <vector>

#include "ml/learners/trees/tree_config.h"
#include "pipeline/plan/ladder.h"
#include "pipeline/plan/recipe.h"

namespace gradmill::pipeline {

/// Returns whether trees are worth their time unless the user asks for them. Unlike a network's,
/// that time grows with the product of columns and classes.
[[nodiscard]] bool are_trees_affordable(const DataShape& data);

/// Returns the trees that the default preset compares, which are at least one.
[[nodiscard]] std::vector<TreeRecipe> default_trees(const DataShape& data,
                                                    const TrainingOptions& options);

/// Returns the configuration of a candidate with `folds` folds. If its fits run in rounds, only the
/// recipe's inputs apply.
[[nodiscard]] ml::TreeConfig make_trees(const TreeRecipe& recipe,
                                        const DataShape& data,
                                        const TrainingOptions& options,
                                        std::uint32_t folds);

}  // namespace gradmill::pipeline
