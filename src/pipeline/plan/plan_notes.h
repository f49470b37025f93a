// Describes the automatic choices of a training plan to the user.
#pragma once

#include "pipeline/plan/table_plan.h"

namespace gradmill::pipeline {

/// Returns a line for each column whose rarest categories share one input.
[[nodiscard]] Diagnostics merged_category_notes(const table::Encoder& encoder,
                                                const table::Schema& schema);

/// Adds notes and warnings on the encoder, the learners and the validation rows of a complete plan.
void add_plan_notes(TablePlan& plan);

/// Returns a line on the networks that the default recipe trains.
[[nodiscard]] Diagnostic recipe_note(const JobSpecification& job);

}  // namespace gradmill::pipeline
