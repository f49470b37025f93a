// The output of `job list` and `job show`.
#pragma once

#include <iosfwd>
#include <vector>

#include <wire/coordinator_types.h>

#include "client/request/request.h"

namespace gradmill::client {

/// Prints jobs in the given order, as a table or a JSON array.
void write_jobs(std::ostream& to, const std::vector<wire::JobSummary>& jobs, Format format);

/// Prints a job's status and specification, as `name: value` lines or a JSON object. For a job
/// with a single fit, `rounds` supplies the scores of its epochs.
void write_details(std::ostream& to,
                   const wire::GetJobResponse& job,
                   Format format,
                   const std::vector<wire::RoundReport>& rounds = {});

}  // namespace gradmill::client
