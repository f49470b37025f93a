// The `job show --profile` command.
#pragma once

#include <string>
#include <vector>

#include "client/report/console.h"
#include "client/request/request.h"
#include "client/sdk/link/coordinator_client.h"

namespace gradmill::client {

/// Prints a timing breakdown of the completed rounds of a training job, given its id or `latest`.
/// Throws Error(kInvalidInput) for a prediction job.
void show_profile(const std::string& reference,
                  CoordinatorClient& link,
                  const Console& console,
                  Format format);

/// Fetches the reports of all completed rounds of a job, including per-task timings.
[[nodiscard]] std::vector<wire::RoundReport> fetch_round_reports(CoordinatorClient& link,
                                                                 const wire::JobStatus& job);

}  // namespace gradmill::client
