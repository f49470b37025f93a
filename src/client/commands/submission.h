// Submitting a job and its data to the coordinator.
#pragma once

#include <string>
#include <vector>

#include "base/blob.h"
#include "client/request/request.h"
#include "client/sdk/link/coordinator_client.h"
#include "protocol/job_specification.h"
#include "protocol/submit_options.h"

namespace gradmill::client {

/// A job that is ready to be submitted, together with its data.
struct Submission {
  JobSpecification specification;
  /// The data to upload, such as shards, which the job specification refers to by digest.
  std::vector<Blob> blobs;
  SubmitOptions options;
  std::string notice{};  ///< A one-line notice about the input files, or empty.
  BlobLoader deferred_blobs = loader_of({});  ///< See pipeline::TrainingJob.
};

/// Submits the job under `id`, uploading any blobs that the coordinator does not have yet. Throws
/// Error if the job is rejected or the coordinator is unreachable.
void submit(CoordinatorClient& link, const std::string& id, const Submission& submission);

}  // namespace gradmill::client
