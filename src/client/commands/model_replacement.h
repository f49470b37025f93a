// Keeps a model file from being lost to a model with another target.
#pragma once

#include <string>

#include "client/report/console.h"
#include "model/model_target.h"

namespace gradmill::client {

/// Returns `name`, or else the first of the target's other names whose NAME.safetensors is absent
/// or holds a model with this target.
[[nodiscard]] std::string name_for_file(const std::string& name, const model::ModelTarget& target);

/// Call this before a model with `target` is written to a `path` that the user has chosen. If a
/// model with another target is there, it gets a second, unused name, which is reported. Throws
/// Error(kFailed) if that fails.
void keep_other_model(const std::string& path,
                      const model::ModelTarget& target,
                      const Console& console);

}  // namespace gradmill::client
