// Checks and summarises the labels and regression targets of a training table.
#pragma once

#include <string>
#include <vector>

#include "model/signature.h"
#include "pipeline/plan/recipe.h"

namespace gradmill::pipeline {

/// Throws Error(kInvalidInput) if the label has a single class, or too many to learn from `rows`.
void check_classes(const table::Schema& schema, std::size_t rows, const TrainingOptions& options);

/// Returns the class labels by class index. Throws Error(kInvalidInput) if they are too many or
/// contradict --classes.
[[nodiscard]] std::vector<std::string> class_labels(const table::Schema& schema,
                                                    const TrainingOptions& options);

/// Summarises the regression or multi-label targets of `rows`. Throws Error(kInvalidInput) if their
/// sum of squares could overflow or underflow.
[[nodiscard]] TargetProfile profile_targets(const model::Signature& signature,
                                            const table::Table& table,
                                            const model::Rows& rows);

}  // namespace gradmill::pipeline
