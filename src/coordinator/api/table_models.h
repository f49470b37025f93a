// The registry's models, as the prediction routes see them.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/lru_cache.h"
#include "coordinator/api/uploads.h"
#include "coordinator/service/coordinator.h"
#include "coordinator/serving/remote_predictor.h"
#include "serving/rest/inference/model_host.h"

namespace gradmill::coordinator::web {

using rest::TableModel;

/// Caches the descriptions of registered versions, which run on the nodes. Thread-safe.
class TableModels final : public rest::ModelHost {
 public:
  /// All arguments must outlive this object.
  TableModels(Coordinator& coordinator, RemotePredictor& predictor, Uploads& uploads)
      : coordinator_(coordinator), predictor_(predictor), uploads_(uploads) {}

  [[nodiscard]] std::shared_ptr<const TableModel> find(const std::string& reference) override;
  [[nodiscard]] std::vector<ModelReference> champions() const override;
  [[nodiscard]] std::vector<std::int64_t> versions(const std::string& model) const override;
  [[nodiscard]] wire::QueryStatistics statistics(const std::string& model,
                                                 std::uint32_t version) const override;
  [[nodiscard]] std::string outage(bool needs_backbone) const override;
  [[nodiscard]] std::shared_ptr<void> reserve_table(const std::string& caller,
                                                    std::uint64_t bytes) override;

 private:
  Coordinator& coordinator_;
  RemotePredictor& predictor_;
  Uploads& uploads_;
  // A value keeps its key's object alive, so the address cannot be reused.
  LruCache<const ServedModel*, TableModel> cache_{std::uint64_t{64} << 20U};
};

}  // namespace gradmill::coordinator::web
