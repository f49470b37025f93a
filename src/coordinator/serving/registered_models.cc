#include "coordinator/serving/registered_models.h"

#include "coordinator/serving/remote_predictor.h"

namespace gradmill::coordinator {

std::shared_ptr<const ServedModel> RegisteredModels::resolve(const std::string& reference) {
  const std::shared_ptr<const ModelVersion> version = coordinator_.models().resolve(reference);
  std::shared_ptr<const ServedModel> served = served_.find(version.get());
  // An expired entry describes a deleted version that had the same address.
  if (served == nullptr || served->registration.expired()) {
    const auto described = std::make_shared<ServedModel>(served_model_of(*version));
    described->registration = version;
    served = described;
    served_.put(version.get(), served, 2 * metadata_bytes(*served), served->registration);
  }
  return served;
}

}  // namespace gradmill::coordinator
