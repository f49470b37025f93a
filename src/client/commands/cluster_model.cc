#include "client/commands/cluster_model.h"

#include <utility>

#include "base/error.h"
#include "client/commands/model_source.h"
#include "wire/prediction_convert.h"

namespace gradmill::client {

ClusterModel::ClusterModel(CoordinatorClient& link, ServedModel version, NodeFilter nodes)
    : link_(link),
      version_(std::move(version)),
      nodes_(std::move(nodes)),
      signature_(signature_of(link, version_)) {}

Predictions ClusterModel::predict_features(const RawRows& rows) const {
  const std::lock_guard lock(mutex_);
  ModelPredictions response =
      wire::predictions_from(link_.call(&Service::predict, [&](auto& request) {
        request.model = reference_of(version_);
        request.__set_nodes(nodes_);
        wire::fill_rows(request.rows, {&rows, 1});
      }));
  if (response.file != version_.file.digest && response.file != Digest{}) {
    throw Error(ErrorCode::kNotFound,
                reference_of(version_) +
                    " was deleted and its name was reused; the remaining rows were not predicted");
  }
  check_predictions(response.rows.view(version_.layout), rows.rows, version_);
  return std::move(response.rows);
}

}  // namespace gradmill::client
