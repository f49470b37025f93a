// Imports backbones and extracts features on behalf of HTTP clients.
#pragma once

#include <string>

#include "coordinator/api/preparations.h"
#include "coordinator/service/coordinator.h"
#include "engine/embed/head_training.h"

namespace gradmill::coordinator::web {

/// Returns whether `source` names a repository on the hub. HTTP clients may import nothing else,
/// because other sources are paths on the coordinator's machine.
[[nodiscard]] inline bool is_hub_source(const std::string& source) {
  return source.starts_with("hf:");
}

/// Imports a hub source as a version of the model `name`, and returns NAME@VERSION. Throws like
/// model::import_pretrained().
[[nodiscard]] std::string import_from_hub(Coordinator& coordinator,
                                          const std::string& source,
                                          const std::string& name,
                                          const PreparationContext& context);

/// Returns a model reference for `backbone`, which is a reference or a hub source. A source is
/// imported unless it is registered already.
[[nodiscard]] std::string resolve_backbone(Coordinator& coordinator,
                                           const std::string& backbone,
                                           const PreparationContext& context);

/// Throws Error, with the install command, if no live node runs pretrained models, or if no image
/// backbone is registered and the coordinator cannot import one.
void check_image_training(Coordinator& coordinator);

/// Returns an extractor that runs embedding jobs with the priority and on the nodes of `options`.
/// `coordinator` and `context` must outlive it. Throws Error if the model has no embeddings or no
/// node can run it.
[[nodiscard]] engine::FeatureExtractor job_extractor(Coordinator& coordinator,
                                                     const ServedModel& model,
                                                     const SubmitOptions& options,
                                                     const PreparationContext& context);

}  // namespace gradmill::coordinator::web
