// Resolving job ids given on the command line.
#pragma once

#include <cstdint>
#include <string>

#include "client/sdk/link/coordinator_client.h"

namespace gradmill::client {

/// Resolves `latest` to the id of the newest job, and returns any other `name` unchanged. Throws
/// Error(kNotFound) for `latest` if there are no jobs.
[[nodiscard]] std::string resolve_job_id(const std::string& name, CoordinatorClient& link);

/// Detects that a job was deleted and its id reused between two responses. Throws Error(kNotFound)
/// if the two submission times (Unix milliseconds) differ. A time of 0 is unknown and matches any.
void check_same_job(const std::string& id, std::int64_t before_ms, std::int64_t now_ms);

}  // namespace gradmill::client
