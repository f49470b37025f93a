// Descriptions of training data, for models and reports.
#pragma once

#include "base/digest.h"
#include "protocol/job_specification.h"

namespace gradmill {

/// Identity of a job's training data: the SHA-256 of the shards' digests, in order.
[[nodiscard]] Digest data_digest(const JobSpecification& specification);

}  // namespace gradmill
