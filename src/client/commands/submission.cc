#include "client/commands/submission.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <system_error>
#include <utility>

#include "base/error.h"
#include "client/request/program_name.h"
#include "wire/job_convert.h"
#include "wire/wire_convert.h"

namespace gradmill::client {
namespace {

const Blob& blob_of(const std::vector<Blob>& blobs, const std::string& bytes) {
  const Digest digest = wire::digest_from(bytes, "a missing blob");
  const auto blob = std::find_if(
      blobs.begin(), blobs.end(), [&](const Blob& one) { return one.ref.digest == digest; });
  if (blob == blobs.end()) {
    throw Error(ErrorCode::kUnreachable, "the coordinator requested a blob that is not in the job");
  }
  return *blob;
}

}  // namespace

void submit(CoordinatorClient& link, const std::string& id, const Submission& submission) {
  link.submit(
      wire::to_wire(id, submission.specification, submission.options),
      [&](const std::string& digest) -> const Blob& { return blob_of(submission.blobs, digest); },
      "the job may have been accepted: see " + program_name() + " job show " + id);
}

}  // namespace gradmill::client
