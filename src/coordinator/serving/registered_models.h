// The coordinator's registered models, for predictions.
#pragma once

#include <memory>
#include <string>

#include "base/lru_cache.h"
#include "coordinator/service/coordinator.h"
#include "coordinator/serving/model_source.h"

namespace gradmill::coordinator {

/// Adapts the model registry to ModelSource.
class RegisteredModels final : public ModelSource {
 public:
  /// `coordinator` must outlive this object.
  explicit RegisteredModels(Coordinator& coordinator) : coordinator_(coordinator) {}

  [[nodiscard]] std::shared_ptr<const ServedModel> resolve(const std::string& reference) override;
  [[nodiscard]] Blob file(const BlobRef& ref) override {
    return coordinator_.results().get_blob(ref);
  }

 private:
  Coordinator& coordinator_;
  LruCache<const ModelVersion*, ServedModel> served_{std::uint64_t{64} << 20U};
};

}  // namespace gradmill::coordinator
