// The output of `job list` and `job show`.
#pragma once

#include <iosfwd>
#include <vector>

#include <wire/coordinator_types.h>

#include "client/request/request.h"

namespace gradmill::client {

/// Prints jobs in the given order, as a table or a JSON array.
void write_jobs(std::ostream& to, const std::vector<wire::JobSummary>& jobs, Format format);

/// Prints a job's status and specification, as `name: value` lines or a JSON object. For a
/// hyperparameter search, `trials` supplies the round reports that hold the candidates' scores.
void write_details(std::ostream& to,
                   const wire::GetJobResponse& job,
                   Format format,
                   const std::vector<wire::RoundReport>& trials = {});

}  // namespace gradmill::client
