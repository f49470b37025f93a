// Converts submissions to and from Thrift. Decoding throws Error(kInvalidInput) naming the field.
#pragma once

#include <string>

#include <wire/coordinator_types.h>

#include "base/error.h"
#include "protocol/job_specification.h"
#include "protocol/specification_codec.h"
#include "protocol/submit_options.h"

namespace gradmill::wire {

/// Throws Error(kInvalidInput) unless the job is a prediction job.
[[nodiscard]] PredictionPlan prediction_plan_of(const GetJobResponse& job);

/// Returns the error that stands for a failed job.
[[nodiscard]] Error job_error(const JobStatus& status);

[[nodiscard]] RunInfo to_wire(const gradmill::RunInfo& run);

[[nodiscard]] SubmitJobRequest to_wire(const std::string& id,
                                       const JobSpecification& specification,
                                       const gradmill::SubmitOptions& options);
/// Decodes everything except the job id and the specification.
[[nodiscard]] gradmill::SubmitOptions submit_options_from(const SubmitJobRequest& request);

}  // namespace gradmill::wire
