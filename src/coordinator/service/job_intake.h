// From a submitted specification, or a stored job, to one that can run.
#pragma once

#include <functional>
#include <memory>

#include "base/blob_cache.h"
#include "base/error.h"
#include "coordinator/core/job/job.h"
#include "coordinator/ports/job_store.h"
#include "ml/shard.h"
#include "protocol/job_specification.h"

namespace gradmill::coordinator {

/// Reads the job's blobs, all of which are in `blobs`: counts the rows of each shard, checks that
/// features and labels suit the topology, and makes the weights of the first round. Throws
/// Error(kInvalidInput) that names the shard.
[[nodiscard]] JobSubmission admit_job(const std::string& id,
                                      std::shared_ptr<const JobSpecification> specification,
                                      BlobCache& blobs);

/// As admit_job(), of a prediction job, whose model file was found: checks that both go together.
[[nodiscard]] JobSubmission admit_prediction(const std::string& id,
                                             std::shared_ptr<const JobSpecification> specification,
                                             const Blob& model_file,
                                             BlobCache& blobs);

/// Wraps an error of the store, whose code may equal that of a full cache.
class StoreReadError final : public Error {
 public:
  explicit StoreReadError(const Error& error) : Error(error) {}
};

/// Pins the blobs of a stored job, which it takes from the store where need be; false if some are
/// gone. Throws StoreReadError, Error(kUnavailable) if there is no room for them, and, between two
/// blobs, what `check_running` throws.
[[nodiscard]] bool pin_stored_blobs(const JobSpecification& specification,
                                    BlobCache& blobs,
                                    JobStore& store,
                                    const std::function<void()>& check_running);

/// Throws Error(kInvalidInput) unless so many rows of this size can travel in one call.
void check_batch_bytes(std::uint32_t rows, std::uint64_t row_bytes);

/// The shard in a blob that the job has pinned.
[[nodiscard]] ml::Shard pinned_shard(const BlobRef& ref, BlobCache& blobs);

}  // namespace gradmill::coordinator
