// Imports backbones on behalf of HTTP clients. They may import only from the hub, because other
// sources are paths on the coordinator's machine.
#pragma once

#include <string>

#include "coordinator/api/preparations.h"
#include "coordinator/service/coordinator.h"
#include "pipeline/embed/backbone_source.h"

namespace gradmill::coordinator::web {

/// Starts importing a hub source as a version of the model `name`, for `user`. Throws like
/// Preparations::start().
[[nodiscard]] wire::Preparation start_hub_import(Coordinator& coordinator,
                                                 Preparations& imports,
                                                 const std::string& source,
                                                 const std::string& name,
                                                 const std::string& user);

/// Returns a model reference for `backbone`, which is a reference, a short name or a hub source. A
/// source is imported unless it is registered already, which blocks until the import has ended.
[[nodiscard]] std::string resolve_backbone(Coordinator& coordinator,
                                           Preparations& imports,
                                           const std::string& backbone,
                                           const std::string& user);

/// Reports which extras the coordinator and its nodes lack, with the install commands.
[[nodiscard]] wire::ImageTrainingCheck check_image_training(Coordinator& coordinator);

}  // namespace gradmill::coordinator::web
