// Conversions for promoting a model version.
#pragma once

#include <wire/coordinator_types.h>

#include "protocol/job_specification.h"
#include "protocol/promotion.h"

namespace gradmill::wire {

[[nodiscard]] VersionSummary version_summary_from(const ModelDetails& details);

/// Returns the specification of `job`. Throws Error(kNotFound) unless the job trained `version`.
[[nodiscard]] gradmill::JobSpecification training_job_from(const GetJobResponse& job,
                                                           const VersionSummary& version);

}  // namespace gradmill::wire
