// Decides which learners an ensemble compares.
#pragma once

#include <span>
#include <vector>

#include "engine/plan/recipe.h"

namespace gradmill::engine {

/// Throws Error(kInvalidInput) if the learners that the user named cannot train this job, or would
/// ignore one of its options.
void check_learners(const DataShape& data, const TrainingOptions& options);

/// Returns the candidates of an ensemble. Trees share the problem, folds and link of the first of
/// its `networks`. A model has up to `members` members of each.
[[nodiscard]] std::vector<ml::LearnerPtr> choose_learners(
    const DataShape& data,
    const TrainingOptions& options,
    std::span<const ml::TrainingConfig> networks,
    std::uint32_t members);

/// Reports what choose_learners() leaves out.
[[nodiscard]] Diagnostics learner_notes(const DataShape& data, const TrainingOptions& options);

/// Replaces the standardization of candidates that come from choose_learners().
/// Candidates with an absolute loss keep their robust estimates.
void set_standardization(ml::Portfolio& portfolio, const ml::Standardization& moments);

}  // namespace gradmill::engine
