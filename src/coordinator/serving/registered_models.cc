#include "coordinator/serving/registered_models.h"

#include "coordinator/serving/remote_predictor.h"

namespace gradmill::coordinator {
namespace {

ServedModel served_of(const ModelVersion& version) {
  const bool returns_all_probabilities =
      version.members > 1 || version.has_encoder;  // As formats::network_of().
  return {
      .model = version.model,
      .version = version.version,
      .file = version.file,
      .features = version.topology.features(),
      .labels = version.labels,
      .layout = {ml::regression_target_count(version.objective, version.topology),
                 returns_all_probabilities ? static_cast<std::uint32_t>(version.labels.size()) : 0},
      .has_encoder = version.has_encoder};
}

}  // namespace

std::shared_ptr<const ServedModel> RegisteredModels::resolve(const std::string& reference) {
  const std::shared_ptr<const ModelVersion> version = coordinator_.models().resolve(reference);
  std::shared_ptr<const ServedModel> served = served_.find(version);
  if (served == nullptr) {
    served = std::make_shared<const ServedModel>(served_of(*version));
    served_.put(version, served, 2 * metadata_bytes(*served));
  }
  return served;
}

}  // namespace gradmill::coordinator
