// A registered model version as seen by a client.
#pragma once

#include <mutex>

#include "client/sdk/link/coordinator_client.h"
#include "model/tabular_model.h"
#include "protocol/node_filter.h"

namespace gradmill::client {

/// Downloads and decodes a model file.
[[nodiscard]] formats::ModelFile fetch_model(CoordinatorClient& link, const BlobRef& file);
/// Returns a model's input and output signature. Downloads the model only if it reads tables.
[[nodiscard]] model::Signature signature_of(CoordinatorClient& link, const ServedModel& model);

/// Returns NAME@VERSION for a registered model, or the path of a local model file.
[[nodiscard]] std::string reference_of(const ServedModel& model);

/// Encodes rows in this process and predicts them on the cluster, one call at a time.
class ClusterModel final : public model::TabularModel {
 public:
  /// Downloads the signature. `link` must outlive the model. Only `nodes` compute predictions.
  ClusterModel(CoordinatorClient& link, ServedModel version, NodeFilter nodes);
  /// Uses a known `signature` instead of downloading it.
  ClusterModel(CoordinatorClient& link,
               ServedModel version,
               NodeFilter nodes,
               model::Signature signature);

  [[nodiscard]] const model::Signature& signature() const override { return signature_; }
  [[nodiscard]] PredictionLayout layout() const override { return version_.layout; }
  [[nodiscard]] std::uint64_t bytes() const override { return sizeof *this; }
  /// Also reports model::count_inputs() to the coordinator, which sees only encoded rows.
  [[nodiscard]] Predictions predict(const model::Batch& batch,
                                    const model::PredictOptions& options) const override;

 private:
  [[nodiscard]] std::size_t chunk_rows(const model::Batch& /*batch*/) const override {
    return rows_of_part(version_);
  }
  [[nodiscard]] Predictions predict_features(const RawRows& rows) const override;

  mutable std::mutex mutex_;
  CoordinatorClient& link_;         // Guarded by mutex_.
  mutable InputCounts unreported_;  // Guarded by mutex_. The next call takes them along.
  ServedModel version_;
  NodeFilter nodes_;
  model::Signature signature_;
};

}  // namespace gradmill::client
