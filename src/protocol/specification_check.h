// Validation of job specifications, shared by all programs.
#pragma once

#include <string>

#include "ml/config/config_check.h"
#include "protocol/job_specification.h"

namespace gradmill {

/// Checks limits, ranges and combinations of fields. Throws Error(kInvalidInput) naming the field.
void check_server_rule(const ml::ServerRule& rule);

/// Like check_config(). Does not check the batch size in bytes, which depends on the rows.
void check_prediction_plan(const PredictionPlan& plan);

/// The largest number of rows that a batch may have.
[[nodiscard]] std::uint32_t batch_rows_max(ElementType elements, const ServedModel& model);

/// Like check_config(), for a job that need not have its shards yet.
void check_plan(const JobSpecification& specification);

/// Like check_plan(), for everything that can be checked without reading the blobs.
void check_specification(const JobSpecification& specification);

/// Throws Error(kInvalidInput) for an invalid job id. `latest` and `all` are reserved.
void check_job_id(const std::string& id);

}  // namespace gradmill
