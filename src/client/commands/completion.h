// Shell completion of values that have to be fetched from the coordinator.
#pragma once

#include <string>
#include <vector>

#include "base/program/completion.h"
#include "client/sdk/link/coordinator_client.h"

namespace gradmill::client {

/// Returns whether shell completion of the current argument requires a query to the coordinator, as
/// it does for job ids and model names.
[[nodiscard]] bool completion_needs_coordinator(const program::Completion& completion);

/// Fetches the completion candidates for the current argument: recent job ids, model names
/// (versions and aliases after an '@'), aliases, node addresses or user names. Throws Error if the
/// RPC fails.
[[nodiscard]] std::vector<std::string> fetch_completions(const program::Completion& completion,
                                                         CoordinatorClient& link);

}  // namespace gradmill::client
