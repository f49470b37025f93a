#include "client/commands/job_reference.h"

#include <vector>

#include "base/error.h"
#include "client/request/request.h"
#include "client/sdk/link/lookups.h"
#include "protocol/specification_check.h"

namespace gradmill::client {

std::string resolve_job_id(const std::string& name, CoordinatorClient& link) {
  if (name != kLatestJob) {
    return name;
  }
  const std::vector<wire::JobSummary> jobs = find_jobs(link, 1);
  if (jobs.empty()) {
    throw Error(ErrorCode::kNotFound, "there are no jobs yet");
  }
  const std::string& id = jobs.front().job_id;
  try {
    check_job_id(id);  // The id appears in hints that users paste into a shell.
  } catch (const Error& error) {
    throw Error(ErrorCode::kUnreachable,
                std::string("the coordinator returned an invalid job id: ") + error.what());
  }
  return id;
}

void check_same_job(const std::string& id, std::int64_t before_ms, std::int64_t now_ms) {
  if (before_ms != 0 && now_ms != 0 && before_ms != now_ms) {
    throw Error(ErrorCode::kNotFound, "job " + id + " was deleted and its id was reused");
  }
}

}  // namespace gradmill::client
