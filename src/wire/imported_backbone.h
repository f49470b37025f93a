// Finds backbones among the registered models.
#pragma once

#include <optional>
#include <span>
#include <string>

#include <wire/coordinator_types.h>

#include "protocol/backbone_name.h"
#include "protocol/model_name.h"

namespace gradmill::wire {

/// Returns whether a registered model has embeddings and no trained head. A trained model names
/// the same source as its backbone, but its weights may have been fine-tuned.
[[nodiscard]] inline bool is_imported_backbone(const ModelSummary& model) {
  return model.backbone.embedding > 0 && model.job_id.empty() && model.topology.empty();
}

/// Returns NAME@VERSION of the imported backbone that a short name or an hf: source refers to.
///
/// A backbone with the name `wanted` comes first. Otherwise the backbone must be from `source`,
/// which `wanted` stands for. Any file can claim a source, so the source's default name takes
/// precedence.
[[nodiscard]] inline std::optional<std::string> find_imported_backbone(
    std::span<const ModelSummary> models, const std::string& wanted, const std::string& source) {
  std::optional<std::string> found;
  for (const ModelSummary& model : models) {
    if (!is_imported_backbone(model)) {
      continue;
    }
    if (model.model == wanted) {
      return version_reference(model.model, model.version);
    }
    if (is_hub_source(source) &&
        matches_hub_source(source, model.backbone.source, model.backbone.revision) &&
        (!found || model.model == backbone_model_name(source))) {
      found = version_reference(model.model, model.version);
    }
  }
  return found;
}

}  // namespace gradmill::wire
