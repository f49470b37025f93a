#include "client/commands/submission.h"

#include "client/request/program_name.h"
#include "wire/job_convert.h"

namespace gradmill::client {

void submit(CoordinatorClient& link, const std::string& id, const Submission& submission) {
  link.submit(wire::to_wire(id, submission.specification, submission.options),
              blob_source_of(submission.specification, submission.blobs, submission.deferred_blobs),
              "the job may have been accepted: see " + program_name() + " job show " + id);
}

}  // namespace gradmill::client
