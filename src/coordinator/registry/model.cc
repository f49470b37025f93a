#include "coordinator/registry/model.h"

namespace gradmill::coordinator {

ServedModel served_model_of(const ModelVersion& version) {
  ServedModel served = {.model = version.model,
                        .version = version.version,
                        .file = version.file,
                        .features = version.backbone ? 1 : version.row_width(),
                        .labels = version.labels,
                        .has_encoder = version.has_encoder,
                        .backbone = version.backbone};
  // As load_served_model().
  if (version.members > 1 || version.has_encoder || version.backbone ||
      version.spec_row_width > 0) {
    served.layout.probabilities = static_cast<std::uint32_t>(version.labels.size());
  }
  if (version.has_mlp()) {
    served.layout.target_count = ml::regression_target_count(version.objective, version.topology);
  } else if (version.backbone && version.labels.empty()) {
    served.layout.embedding = version.backbone->embedding;
  }
  return served;
}

}  // namespace gradmill::coordinator
