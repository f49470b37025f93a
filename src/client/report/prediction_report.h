// Formatting the status of prediction jobs.
#pragma once

#include <string>

#include <nlohmann/json_fwd.hpp>
#include <wire/coordinator_types.h>

#include "protocol/job_specification.h"

namespace gradmill::client {

/// Returns the model of a prediction job as NAME@VERSION, or an empty string if it is unknown.
[[nodiscard]] std::string model_text(const wire::PredictionStatus& job);

/// Converts the JSON of a JobStatus or JobSummary to its user-facing form. Internal fields are
/// removed, and for a prediction job the prediction fields replace the training fields.
[[nodiscard]] nlohmann::ordered_json job_to_json(nlohmann::ordered_json job);

/// Returns the specification of a prediction job as JSON.
[[nodiscard]] nlohmann::ordered_json plan_to_json(const JobSpecification& job);

/// Summarises a successful prediction job in one line: row count, duration and accuracy, if known.
[[nodiscard]] std::string prediction_summary(const wire::JobStatus& job);

}  // namespace gradmill::client
