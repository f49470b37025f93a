// The `job show --profile` command.
#pragma once

#include <string>
#include <vector>

#include "client/link/coordinator_client.h"
#include "client/report/console.h"
#include "client/request/request.h"

namespace gradmill::client {

struct ProfileOptions {
  std::string job;   ///< A job id, or `latest`.
  std::string plot;  ///< The path of the SVG plot to write, or empty for no plot.
};

/// Prints a timing breakdown of a training job's completed rounds, and optionally plots it. Throws
/// Error(kInvalidInput) for a prediction job.
void show_profile(const ProfileOptions& options,
                  CoordinatorClient& link,
                  const Console& console,
                  Format format);

/// Fetches the reports of all completed rounds of a job, including per-task timings.
[[nodiscard]] std::vector<wire::RoundReport> fetch_round_reports(CoordinatorClient& link,
                                                                 const wire::JobStatus& job);

}  // namespace gradmill::client
