// Turns HTTP requests into submitted jobs. Invalid requests throw Error(kInvalidInput).
#pragma once

#include <span>
#include <string>
#include <vector>

#include <wire/web_types.h>

#include "base/random_id.h"
#include "coordinator/api/uploads.h"
#include "coordinator/service/coordinator.h"
#include "protocol/specification_check.h"
#include "wire/wire_convert.h"

namespace gradmill::coordinator::web {

/// The coordinator encodes a table in memory, unlike the shards that clients upload.
inline constexpr std::uint64_t kEncodedBytesMax = std::uint64_t{4} << 30U;

/// Everything about a submission except the job's content.
struct Submission {
  std::string id{};
  std::string call_id{};
  SubmitOptions options{};
  /// Whether a retry by the client refers to the same job. If not, a slow store is waited for.
  bool is_retryable = false;
  Uploads::Reservation* reservation = nullptr;  ///< If set, it is released during that wait.
};

/// Derives a missing job id from the idempotency key, which with_own_call_id() has hashed.
template <class Request>
[[nodiscard]] Request with_job_id(Request request) {
  if (request.job_id.empty() && !request.call_id.empty()) {
    request.job_id = "job-" + request.call_id.substr(0, 12);
  }
  return request;
}

/// Reads the fields that training and prediction requests share.
template <class Request>
[[nodiscard]] Submission submission_of(const Request& request, const std::string& user) {
  Submission submission = {.id = request.job_id.empty() ? "job-" + random_id(8) : request.job_id,
                           .call_id = request.call_id.empty() ? random_id(32) : request.call_id,
                           .is_retryable = !request.job_id.empty()};
  check_job_id(submission.id);
  submission.options.model = request.model;
  submission.options.priority = {request.priority,
                                 wire::unsigned_from<std::uint32_t>(request.weight, "'weight'")};
  submission.options.nodes = request.nodes;
  submission.options.created_by = user;
  submission.options.run = {request.name, request.tags, request.note};
  check_run_info(submission.options.run);
  return submission;
}

/// Stores the missing blobs and queues a job durably. Throws like Submissions::submit().
/// `deferred_blobs`, if set, builds the blobs that are not among `blobs`.
void submit_job(Coordinator& coordinator,
                const Submission& submission,
                const JobSpecification& specification,
                std::span<const Blob> blobs,
                const BlobLoader& deferred_blobs = nullptr);

/// Returns the column names of a table.
[[nodiscard]] std::vector<std::string> names_in(const table::Table& table);

}  // namespace gradmill::coordinator::web
