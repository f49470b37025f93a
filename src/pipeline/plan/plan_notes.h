// Describes the automatic choices of a training plan to the user.
#pragma once

#include "protocol/job_specification.h"
#include "table/encode/encoder.h"

namespace gradmill::pipeline {

/// Returns a line for each column whose rarest categories share one input.
[[nodiscard]] Diagnostics merged_category_notes(const table::Encoder& encoder,
                                                const table::Schema& schema);

/// Returns a line on the networks that the default recipe trains.
[[nodiscard]] Diagnostic recipe_note(const JobSpecification& job);

}  // namespace gradmill::pipeline
