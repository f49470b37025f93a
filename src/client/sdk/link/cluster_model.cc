#include "client/sdk/link/cluster_model.h"

#include <utility>

#include "base/error.h"
#include "model/input_counts.h"
#include "protocol/model_name.h"
#include "wire/input_convert.h"
#include "wire/prediction_convert.h"

namespace gradmill::client {

formats::ModelFile fetch_model(CoordinatorClient& link, const BlobRef& file) {
  return formats::decode_model(link.get_blob(file).bytes, "the model file");
}

model::Signature signature_of(CoordinatorClient& link, const ServedModel& model) try {
  return model.has_encoder || !model.backbone
             ? model::Signature::of(fetch_model(link, model.file), reference_of(model))
             : model::Signature::plain(model);
} catch (const Error& error) {
  if (model.has_encoder || error.code() != ErrorCode::kNotFound) {
    throw;
  }
  return model::Signature::plain(model);  // The prediction reports that the model was deleted.
}

std::string reference_of(const ServedModel& model) {
  return model.version == 0 ? model.model : version_reference(model.model, model.version);
}

ClusterModel::ClusterModel(CoordinatorClient& link, ServedModel version, NodeFilter nodes)
    : link_(link),
      version_(std::move(version)),
      nodes_(std::move(nodes)),
      signature_(signature_of(link, version_)) {}

ClusterModel::ClusterModel(CoordinatorClient& link,
                           ServedModel version,
                           NodeFilter nodes,
                           model::Signature signature)
    : link_(link),
      version_(std::move(version)),
      nodes_(std::move(nodes)),
      signature_(std::move(signature)) {}

Predictions ClusterModel::predict(const model::Batch& batch,
                                  const model::PredictOptions& options) const {
  const InputCounts counts = model::count_inputs(signature_, batch);
  {
    const std::lock_guard lock(mutex_);
    model::add_counts(unreported_, counts);
  }
  return TabularModel::predict(batch, options);
}

Predictions ClusterModel::predict_features(const RawRows& rows) const {
  const std::lock_guard lock(mutex_);
  wire::Rows sent;
  wire::fill_rows(sent, {&rows, 1});
  const std::optional<Blob> values = wire::detach_large_values(sent);
  const auto fill = [&](wire::PredictRequest& request) {
    request.model = reference_of(version_);
    request.__set_nodes(nodes_);
    request.rows = std::move(sent);
    if (unreported_.rows > 0 && rows.values.size() < kCallBytesMax / 2) {  // Both must fit.
      request.__set_inputs(wire::to_wire(std::exchange(unreported_, {})));
    }
  };
  ModelPredictions response = wire::predictions_from(
      values ? link_.call_with_blob(*values, &Service::predict, fill, &Service::putRows)
             : link_.call(&Service::predict, fill));
  if (response.file != version_.file.digest && response.file != Digest{}) {
    throw Error(ErrorCode::kNotFound,
                reference_of(version_) +
                    " was deleted and its name was reused; the remaining rows were not predicted");
  }
  check_predictions(response.rows.view(version_.layout), rows.rows, version_);
  return std::move(response.rows);
}

}  // namespace gradmill::client
