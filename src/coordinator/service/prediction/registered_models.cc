#include "coordinator/service/prediction/registered_models.h"

#include <utility>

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

std::uint64_t label_bytes(const ServedModel& model) {
  std::uint64_t bytes = 0;
  for (const std::string& label : model.labels) {
    bytes += sizeof(std::string) + label.size();
  }
  return bytes;
}

std::shared_ptr<const ServedModel> RegisteredModels::resolve(const std::string& reference) {
  std::shared_ptr<const ModelVersion> version = coordinator_.models().resolve(reference);
  const std::lock_guard lock(mutex_);
  std::shared_ptr<const ServedModel> served = served_.find(version);
  if (served == nullptr) {
    served = std::make_shared<const ServedModel>(served_of(*version));
    served_.put(std::move(version), served, served->file.bytes, 2 * label_bytes(*served));
  }
  return served;
}

}  // namespace gradmill::coordinator
