// Checks a submitted job's data against its specification.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "base/blob_loader.h"
#include "coordinator/scheduler/record.h"
#include "protocol/job_specification.h"

namespace gradmill::coordinator {

/// Reads a job's shards one at a time, checks that their features and labels match the model, and
/// returns the record that creates the job. Throws Error(kInvalidInput) naming the offending shard.
/// Errors of `load` propagate.
[[nodiscard]] JobAdded admit_job(const std::string& id,
                                 const std::shared_ptr<const JobSpecification>& specification,
                                 const BlobLoader& load);

/// Throws Error(kInvalidInput) unless a prediction job describes the model `version` correctly.
void check_model_matches(const ServedModel& described, const ModelVersion& version);

/// Throws Error(kInvalidInput) unless `rows` rows of `row_bytes` each fit in one batch.
void check_batch_bytes(std::uint32_t rows, std::uint64_t row_bytes);

}  // namespace gradmill::coordinator
