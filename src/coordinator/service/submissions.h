// Validates submitted jobs and queues them.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "coordinator/service/allowed_buckets.h"
#include "coordinator/service/blob_repository.h"
#include "coordinator/service/durable_calls.h"
#include "coordinator/service/durable_registry.h"
#include "coordinator/service/keyed_mutex.h"
#include "coordinator/service/shared_scheduler.h"
#include "protocol/job_specification.h"
#include "protocol/submit_options.h"

namespace gradmill::coordinator {

/// Thread-safe. See DurableCalls for `call` and for durability.
class Submissions {
 public:
  struct Limits {
    std::uint32_t unfinished = 0;
    std::uint32_t unfetched = 0;  ///< Jobs that are kept for their results.
  };

  /// The references must outlive this object.
  Submissions(SharedScheduler& scheduler,
              DurableCalls& calls,
              BlobRepository& blobs,
              AllowedBuckets& buckets,
              DurableRegistry& models,
              Limits limits)
      : scheduler_(scheduler),
        calls_(calls),
        blobs_(blobs),
        buckets_(buckets),
        durable_registry_(models),
        limits_(limits) {}

  /// Queues a job durably and returns an empty list, or returns the blobs to upload first.
  /// Resubmitting an identical job, or retrying a `call`, has no effect.
  ///
  /// Throws Error(kInvalidInput), Error(kNotFound) for an unknown model or node, the errors of
  /// AllowedBuckets, Error(kUnavailable) at either job limit or during a shutdown, and the errors
  /// of the store.
  [[nodiscard]] std::vector<Digest> submit(const std::string& id,
                                           const JobSpecification& specification,
                                           const SubmitOptions& options = {},
                                           const std::string& call = {});
  /// Returns whether `call` has already submitted the job, for retries that cannot rebuild its
  /// specification.
  [[nodiscard]] bool has_taken(const std::string& id, const std::string& call);

  /// Describes for the audit log what a submitted job reads and writes in buckets. The text is
  /// empty or starts with a space.
  [[nodiscard]] std::string bucket_use_text(const JobSpecification& specification,
                                            const SubmitOptions& options);

  /// Throws Error(kFailed), with the install command, if no live node can compute embeddings.
  void check_runtime();

 private:
  /// Returns whether this job exists. Throws Error(kInvalidInput) if its id belongs to a different
  /// job. Requires the lock.
  [[nodiscard]] bool has_job(const std::string& id,
                             const JobSpecification& specification,
                             const SubmitOptions& options) const;
  /// Checks the job's model and data; see admit_job().
  [[nodiscard]] JobAdded admit(const std::string& id,
                               const std::shared_ptr<const JobSpecification>& specification);
  /// Checks what a job reads and writes outside the cluster's blobs.
  void check_inputs_and_output(const JobSpecification& specification, const StoredOutput& output);
  /// Throws Error(kUnavailable) at either job limit. Requires the lock.
  void check_job_limit() const;
  /// Returns the blobs whose stored copy is missing or corrupt. Uploading them again repairs them.
  [[nodiscard]] std::vector<Digest> unreadable(const std::vector<BlobRef>& refs);
  /// Serializes the submissions of one id, so that a retry after a timeout does not validate the
  /// data a second time. Throws NotDurableYet after a few seconds.
  [[nodiscard]] std::shared_ptr<void> lock_id(const std::string& id);

  SharedScheduler& scheduler_;
  DurableCalls& calls_;
  BlobRepository& blobs_;
  AllowedBuckets& buckets_;
  DurableRegistry& durable_registry_;
  const Limits limits_;
  KeyedMutex<std::string> ids_;
};

}  // namespace gradmill::coordinator
