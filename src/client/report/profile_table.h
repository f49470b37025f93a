// The output of `job show --profile`.
#pragma once

#include <iosfwd>

#include "client/report/profile.h"
#include "client/request/request.h"

namespace gradmill::client {

/// Prints a job's timing profile with totals, speed-up and tuning advice. Text shows the first and
/// last five rounds; JSON has every round.
void write_profile(std::ostream& to,
                   const wire::GetJobResponse& job,
                   const JobProfile& profile,
                   Format format);

}  // namespace gradmill::client
