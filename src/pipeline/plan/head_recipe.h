// The default recipe for a head: a network whose inputs include embeddings.
#pragma once

#include <cstddef>
#include <span>

#include "ml/standardization.h"
#include "pipeline/plan/recipe.h"

namespace gradmill::pipeline {

/// Presets the hyperparameters that the user did not set, for ensemble_recipe().
[[nodiscard]] TrainingOptions with_head_recipe(const DataShape& data, TrainingOptions options);

/// Makes `standardization` centre each embedding and scale it as a whole, which preserves the
/// geometry that the backbone has learned. Scaling each component would amplify the noisy ones.
///
/// The features of `shards` from index `first` on are embeddings of `width` floats each. An empty
/// `standardization` stands for the identity.
void standardize_embeddings(ml::Standardization& standardization,
                            std::span<const ml::Shard> shards,
                            std::size_t first,
                            std::size_t width);

}  // namespace gradmill::pipeline
