#include "coordinator/scheduler/registry/model.h"

namespace gradmill::coordinator {

ServedModel served_model_of(const ModelVersion& version) {
  ServedModel served = {.model = version.model,
                        .version = version.version,
                        .file = version.file,
                        .features = version.backbone ? 1 : version.row_width,
                        .labels = version.labels,
                        .has_encoder = version.has_encoder,
                        .backbone = version.backbone,
                        .positive_class = version.positive_class};
  if (!version.members.empty()) {
    served.layout = served_layout({version.objective, version.row_width, version.outputs},
                                  ml::member_count(version.members),
                                  version.has_encoder || version.backbone);
  } else if (version.backbone && !version.labels.empty()) {
    served.layout.probabilities = static_cast<std::uint32_t>(version.labels.size());
  } else if (version.backbone) {
    served.layout.embedding = version.backbone->embedding;
  }
  served.layout.has_warnings = version.backbone.has_value();
  served.layout.has_scales = version.has_scales;
  return served;
}

}  // namespace gradmill::coordinator
