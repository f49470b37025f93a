// Distinguishes backbones from the models that were trained on them.
#pragma once

#include <algorithm>

#include <wire/coordinator_types.h>

namespace gradmill::wire {

/// Returns whether a registered model has embeddings and no trained head. A trained model names
/// the same source as its backbone, but its weights may have been fine-tuned.
[[nodiscard]] inline bool is_imported_backbone(const ModelSummary& model) {
  return model.backbone.embedding > 0 && model.job_id.empty() && model.topology.empty();
}

/// Moves the model `name` to the front. Any file can claim a source, so the name under which
/// gradmill imports that source takes precedence.
inline void prefer_model(std::vector<ModelSummary>& models, const std::string& name) {
  std::stable_partition(
      models.begin(), models.end(), [&](const ModelSummary& model) { return model.model == name; });
}

}  // namespace gradmill::wire
