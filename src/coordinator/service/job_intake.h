// From a submitted specification to a job that can run.
#pragma once

#include <memory>

#include "base/blob_loader.h"
#include "coordinator/core/job/job.h"
#include "protocol/job_specification.h"

namespace gradmill::coordinator {

/// Reads the job's blobs one at a time: counts the rows of each shard, checks that
/// features and labels suit the topology, and makes the weights of the first round. Throws
/// Error(kInvalidInput) that names the shard. Errors of `load` propagate.
[[nodiscard]] JobSubmission admit_job(const std::string& id,
                                      std::shared_ptr<const JobSpecification> specification,
                                      const BlobLoader& load);

/// As admit_job(), of a prediction job, whose model file was found: checks that both go together.
[[nodiscard]] JobSubmission admit_prediction(const std::string& id,
                                             std::shared_ptr<const JobSpecification> specification,
                                             const Blob& model_file,
                                             const BlobLoader& load);

/// Throws Error(kInvalidInput) unless so many rows of this size can travel in one call.
void check_batch_bytes(std::uint32_t rows, std::uint64_t row_bytes);

}  // namespace gradmill::coordinator
