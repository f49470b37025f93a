// Descriptions of training data and network shapes, for models and reports.
#pragma once

#include <string>

#include "base/digest.h"
#include "protocol/job_specification.h"

namespace gradmill {

/// Identity of a job's training data: the SHA-256 of the shards' digests, in order.
[[nodiscard]] Digest data_digest(const JobSpecification& specification);

/// Formats the layer sizes, such as 16-24-26.
[[nodiscard]] std::string topology_text(const ml::Topology& topology);

}  // namespace gradmill
