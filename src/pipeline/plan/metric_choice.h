// What the user's metric and the targets mean for a job: its loss, selection and decision.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "pipeline/plan/recipe.h"

namespace gradmill::pipeline {

/// Returns the output transform whose loss matches `metric`, or nullopt if the mean is to be
/// estimated. Throws Error(kInvalidInput) if the metric is undefined for the targets.
[[nodiscard]] std::optional<ml::OutputTransform> output_for_metric(const DataShape& data,
                                                                   const std::string& metric);

/// Sets the metric and the positive class of a planned job, and adds notes about them to
/// `schema`. Throws Error(kInvalidInput) if the options do not suit the task.
void choose_metric(JobSpecification& job,
                   table::Schema& schema,
                   const TrainingOptions& options,
                   const std::vector<std::string>& labels,
                   const TargetProfile& targets);

}  // namespace gradmill::pipeline
