#include "client/commands/job_profile.h"

#include <cstdint>
#include <iterator>
#include <utility>
#include <vector>

#include "base/error.h"
#include "client/commands/job_reference.h"
#include "client/report/ensemble_profile.h"
#include "client/report/profile.h"
#include "client/report/profile_table.h"
#include "client/report/report.h"
#include "client/sdk/link/lookups.h"
#include "protocol/specification_codec.h"
#include "wire/wire_convert.h"

namespace gradmill::client {

std::vector<wire::RoundReport> fetch_round_reports(CoordinatorClient& link,
                                                   const wire::JobStatus& job) {
  std::vector<wire::RoundReport> rounds;
  while (true) {
    wire::JobStatus status = link.call(&Service::followJob, [&](auto& rpc_request) {
      rpc_request.job_id = job.job_id;  // Without a revision, the call returns immediately.
      rpc_request.rounds_known = static_cast<std::int32_t>(rounds.size());
      rpc_request.with_tasks = true;
    });
    check_same_job(job.job_id, job.submitted, status.submitted);
    if (status.finished.empty()) {
      return rounds;
    }
    std::move(status.finished.begin(), status.finished.end(), std::back_inserter(rounds));
  }
}

void show_profile(const std::string& reference,
                  CoordinatorClient& link,
                  const Console& console,
                  Format format) {
  const std::string id = resolve_job_id(reference, link);
  const wire::GetJobResponse job = find_job(link, id);
  if (job.status.__isset.prediction) {
    throw invalid_input("job " + id + " is a prediction job; only training jobs have a profile");
  }
  const FollowedJob finished = {job.status, fetch_round_reports(link, job.status)};
  const JobSpecification specification = decode_specification(job.specification);
  require_input(finished.is_ensemble() || specification.rounds() != nullptr,
                "job " + id + " has not started training");
  if (finished.is_ensemble()) {
    write_ensemble_profile(console.out, id, finished.rounds, format);
  } else {
    write_profile(console.out,
                  job,
                  compute_profile(job, specification.rounds()->rule, finished.rounds),
                  format);
  }
}

}  // namespace gradmill::client
