// Converts submissions to and from Thrift. Decoding throws Error(kInvalidInput) naming the field.
#pragma once

#include <string>

#include <wire/coordinator_types.h>

#include "protocol/job_specification.h"
#include "protocol/submit_options.h"

namespace gradmill::wire {

[[nodiscard]] JobSpecification to_wire(const gradmill::JobSpecification& specification);
[[nodiscard]] gradmill::JobSpecification specification_from(const JobSpecification& specification);

[[nodiscard]] SubmitJobRequest to_wire(const std::string& id,
                                       const gradmill::JobSpecification& specification,
                                       const gradmill::SubmitOptions& options);
/// Decodes everything except the job id and the specification.
[[nodiscard]] gradmill::SubmitOptions submit_options_from(const SubmitJobRequest& request);

/// Returns the blob from which a job's model is built. `status.parameters_sha256` must be set.
[[nodiscard]] gradmill::BlobRef weights_ref(const JobStatus& status);

}  // namespace gradmill::wire
