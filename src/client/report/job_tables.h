// Jobs as users see them.
#pragma once

#include <iosfwd>
#include <vector>

#include <wire/coordinator_types.h>

#include "client/request/request.h"

namespace gradmill::client {

/// A row a job in the order given, or a JSON array.
void write_jobs(std::ostream& to, const std::vector<wire::JobSummary>& jobs, Format format);

/// A line a property, or one JSON object.
void write_details(std::ostream& to,
                   const wire::GetJobResponse& job,
                   Format format,
                   const std::vector<wire::RoundReport>& trials = {});

}  // namespace gradmill::client
