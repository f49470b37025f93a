// What the user's metric and the targets mean for a job: its loss, selection and decision.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "pipeline/plan/recipe.h"

namespace gradmill::pipeline {

/// Returns whether the best prediction for a metric, which may be empty, is the mean.
[[nodiscard]] bool estimates_mean(const std::string& metric);

/// Returns the output transform whose loss matches `metric`, or nullopt if the mean is to be
/// estimated. Throws Error(kInvalidInput) if the metric is undefined for the targets.
[[nodiscard]] std::optional<ml::OutputTransform> output_for_metric(const DataShape& data,
                                                                   const std::string& metric);

/// Returns the index of the positive class among two `labels`: the user's, the affirmative one,
/// that of the precedent, or else the rarer one. Adds a note about it to `schema`. Returns 1 for
/// other tasks. Throws Error(kInvalidInput) if the user names an impossible class.
[[nodiscard]] std::uint32_t choose_positive_class(const std::vector<std::string>& labels,
                                                  const TrainingOptions& options,
                                                  table::Schema& schema);

/// Sets the metric of a planned job that has its positive class, and adds notes about it to
/// `schema`. Throws Error(kInvalidInput) if the options do not suit the task.
void choose_metric(JobSpecification& job,
                   table::Schema& schema,
                   const TrainingOptions& options,
                   const std::vector<std::string>& labels,
                   const TargetProfile& targets);

}  // namespace gradmill::pipeline
