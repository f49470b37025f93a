// Decides which learners an ensemble compares.
#pragma once

#include <span>
#include <vector>

#include "pipeline/plan/recipe.h"

namespace gradmill::pipeline {

/// Throws Error(kInvalidInput) if the learners that the user named cannot train this job, or would
/// ignore one of its options.
void check_learners(const DataShape& data, const TrainingOptions& options);

/// Applies a candidate to a table with `folds` folds. Throws Error(kInvalidInput) if a value of the
/// candidate is out of range.
[[nodiscard]] ml::LearnerPtr make_learner(const Candidate& candidate,
                                          const DataShape& data,
                                          const TrainingOptions& options,
                                          std::uint32_t folds);

/// Returns the candidates that the pilot fits compare: the `networks`, trees, or both.
[[nodiscard]] std::vector<Candidate> listed_candidates(const DataShape& data,
                                                       const TrainingOptions& options,
                                                       std::span<const NetworkRecipe> networks);

/// Returns the candidates of `options.recipe`, except those of learners that the options exclude.
/// Throws Error(kInvalidInput) if none remains, or if they are malformed.
[[nodiscard]] std::vector<Candidate> repeated_candidates(const DataShape& data,
                                                         const TrainingOptions& options);

/// Returns the further candidates of ladder.h that suit the job and are not yet `listed`. Without
/// table columns, they vary the `first` network. Throws Error(kInvalidInput) if a search or a
/// budget finds none.
[[nodiscard]] std::vector<Candidate> further_candidates(const DataShape& data,
                                                        const TrainingOptions& options,
                                                        const NetworkRecipe& first,
                                                        std::span<const Candidate> listed);

/// Drops the later candidates with which a model would exceed the parameter limit, as it can with
/// very large vocabularies. Returns a note if it drops any.
[[nodiscard]] Diagnostics limit_parameters(EnsembleRecipe& recipe);

/// Reports what listed_candidates() leaves out.
[[nodiscard]] Diagnostics learner_notes(const DataShape& data, const TrainingOptions& options);

}  // namespace gradmill::pipeline
