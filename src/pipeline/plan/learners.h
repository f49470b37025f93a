// Decides which learners an ensemble compares.
#pragma once

#include <span>
#include <vector>

#include "pipeline/plan/recipe.h"

namespace gradmill::pipeline {

/// Throws Error(kInvalidInput) if the learners that the user named cannot train this job, or would
/// ignore one of its options.
void check_learners(const DataShape& data, const TrainingOptions& options);

/// Returns the candidates of an ensemble with `folds` folds: its `networks`, trees, or both.
[[nodiscard]] std::vector<ml::LearnerPtr> choose_learners(
    const DataShape& data,
    const TrainingOptions& options,
    std::uint32_t folds,
    std::span<const ml::TrainingConfig> networks);

/// Drops the later candidates with which a model would exceed the parameter
/// limit, as it can with very large vocabularies. Returns a note if it drops any.
[[nodiscard]] Diagnostics limit_parameters(ml::Portfolio& portfolio);

/// Returns the further candidates of ladder.h that suit the job and are not yet `listed`, with the
/// folds of its `first` network. Throws Error(kInvalidInput) if a search or a budget finds none.
[[nodiscard]] std::vector<ml::LearnerPtr> further_learners(const DataShape& data,
                                                           const TrainingOptions& options,
                                                           const ml::TrainingConfig& first,
                                                           std::span<const ml::LearnerPtr> listed);

/// Reports what choose_learners() leaves out.
[[nodiscard]] Diagnostics learner_notes(const DataShape& data, const TrainingOptions& options);

}  // namespace gradmill::pipeline
