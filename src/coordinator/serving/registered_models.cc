#include "coordinator/serving/registered_models.h"

#include "coordinator/serving/remote_predictor.h"

namespace gradmill::coordinator {

std::shared_ptr<const ServedModel> RegisteredModels::resolve(const std::string& reference) {
  const std::shared_ptr<const ModelVersion> version = coordinator_.models().resolve(reference);
  std::shared_ptr<const ServedModel> served = served_.find(version);
  if (served == nullptr) {
    served = std::make_shared<const ServedModel>(served_model_of(*version));
    served_.put(version, served, 2 * metadata_bytes(*served));
  }
  return served;
}

}  // namespace gradmill::coordinator
