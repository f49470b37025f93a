// The coordinator's registered models, for predictions.
#pragma once

#include <memory>
#include <mutex>
#include <string>

#include "base/costly_cache.h"
#include "coordinator/service/coordinator.h"
#include "coordinator/service/prediction/model_source.h"

namespace gradmill::coordinator {

/// What predictions need of each version, made once.
class RegisteredModels final : public ModelSource {
 public:
  /// The coordinator must outlive it.
  explicit RegisteredModels(Coordinator& coordinator) : coordinator_(coordinator) {}

  [[nodiscard]] std::shared_ptr<const ServedModel> resolve(const std::string& reference) override;
  [[nodiscard]] Blob file(const BlobRef& ref) override {
    return coordinator_.results().get_blob(ref);
  }

 private:
  Coordinator& coordinator_;
  std::mutex mutex_;
  /// A key lives as long as its entry, so no other version has its address.
  /// Others know a model by its address here, and read its file if they do not: that is its cost.
  CostlyCache<std::shared_ptr<const ModelVersion>, ServedModel> served_{256};
};

/// The memory that its labels take.
[[nodiscard]] std::uint64_t label_bytes(const ServedModel& model);

}  // namespace gradmill::coordinator
