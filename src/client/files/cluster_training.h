// What the CLI and the public Client need for training on a cluster. All functions throw the errors
// of CoordinatorClient::call().
#pragma once

#include <string>

#include "client/link/coordinator_client.h"
#include "engine/pipeline/submission.h"

namespace gradmill::client {

/// Finds `backbone` in the registry, or else imports it like engine::local_backbone() and registers
/// it.
[[nodiscard]] ServedModel resolve_backbone(CoordinatorClient& link,
                                           const std::string& backbone,
                                           const model::ImportOptions& options);

/// Looks up stored files and registered models. `link` must outlive the result.
[[nodiscard]] engine::Resolvers cluster_resolvers(CoordinatorClient& link,
                                                  const model::ImportOptions& options);

/// Returns the plan and the schema of a job that was submitted with a SourcePlan, and has reached
/// the stage "fitting".
[[nodiscard]] engine::TrainingJob fetch_plan(CoordinatorClient& link, const std::string& id);

}  // namespace gradmill::client
