// What the CLI and the public Client need for training on a cluster. All functions throw the errors
// of CoordinatorClient::call().
#pragma once

#include <string>

#include "client/sdk/link/coordinator_client.h"
#include "pipeline/submission.h"
#include "protocol/node_filter.h"

namespace gradmill::client {

/// Looks up stored files and registered models, and imports and registers a missing backbone.
/// `nodes` are those that the job may use. `link` must outlive the result.
[[nodiscard]] pipeline::Resolvers cluster_resolvers(CoordinatorClient& link,
                                                    const model::ImportOptions& options,
                                                    const NodeFilter& nodes = {});

/// Returns the plan and the schema of a job that was submitted with a SourcePlan, and has reached
/// the stage "fitting".
[[nodiscard]] pipeline::TrainingJob fetch_plan(CoordinatorClient& link, const std::string& id);

}  // namespace gradmill::client
