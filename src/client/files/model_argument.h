// Decides whether a model argument means a file or a registered version.
#pragma once

#include <optional>
#include <string>

#include "client/link/coordinator_client.h"
#include "protocol/prediction.h"

namespace gradmill::client {

/// Returns the path of the model file that `name` means, or nullopt if it is to be looked up in the
/// registry. A command that `is_local` has no registry, and gets Error(kNotFound) instead.
///
/// NAME@VERSION and NAME@ALIAS always mean the registry. A bare NAME means NAME.safetensors if that
/// exists, then the registered model, and last a file without an extension.
[[nodiscard]] std::optional<std::string> resolve_model_file(const std::string& name,
                                                            bool is_local,
                                                            CoordinatorClient& link);

/// Returns the version that `reference` names, or nullopt if there is none or it is malformed.
[[nodiscard]] std::optional<ServedModel> find_registered(CoordinatorClient& link,
                                                         const std::string& reference);

}  // namespace gradmill::client
