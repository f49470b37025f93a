// Everything of a job that goes to the coordinator.
#pragma once

#include <string>
#include <vector>

#include "base/blob.h"
#include "client/link/coordinator_client.h"
#include "client/request/request.h"
#include "protocol/job_specification.h"
#include "protocol/submit_options.h"

namespace gradmill::client {

struct Submission {
  JobSpecification specification;
  std::vector<Blob> blobs;  ///< Of the specification.
  SubmitOptions options;
  std::string notice{};  ///< What the user should know of the files, in a line; else empty.
};

/// Submits the job as `id`, and puts whatever blobs the coordinator lacks. Throws Error.
void submit(CoordinatorClient& link, const std::string& id, const Submission& submission);

}  // namespace gradmill::client
