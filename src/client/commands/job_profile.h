// Where the time of a job went.
#pragma once

#include <string>
#include <vector>

#include "client/link/coordinator_client.h"
#include "client/report/console.h"
#include "client/request/request.h"

namespace gradmill::client {

struct ProfileOptions {
  std::string job;   ///< Its id, or `latest`.
  std::string plot;  ///< Where a plot goes; empty: nowhere.
};

/// Of all rounds that are finished. Throws Error(kInvalidInput) for a job that has no profile.
void show_profile(const ProfileOptions& options,
                  CoordinatorClient& link,
                  const Console& console,
                  Format format);

/// Of all rounds so far, with their tasks.
[[nodiscard]] std::vector<wire::RoundReport> reports_of(CoordinatorClient& link,
                                                        const wire::JobStatus& job);

}  // namespace gradmill::client
