// The prediction routes, which the coordinator and `gradmill serve` share.
#pragma once

#include "serving/rest/inference/model_host.h"
#include "serving/rest/route.h"

namespace gradmill::rest {

/// Returns POST /api/v1/predictions, and the route that describes a model's columns.
[[nodiscard]] Routes prediction_routes();
/// Returns POST /predict, for a host whose only model is called `name`.
[[nodiscard]] Route sole_model_route(const std::string& name);
/// Returns the routes under /v2.
[[nodiscard]] Routes open_inference_routes();

/// Describes a model's inputs in the Open Inference Protocol, in the order of its columns.
[[nodiscard]] std::vector<wire::TensorMetadata> input_tensors(const TableModel& model);

/// Predicts a decoded request, reserves memory for a JSON response, and appends the warnings about
/// its cells to `warnings`. `records.texts` holds the model's item columns. The caller must have
/// freed its parse tree. Throws http::HttpError(413) if the response would be too large, or as
/// ModelRunner::predict() does.
[[nodiscard]] Predictions predict_records(const Call& call,
                                          const TableModel& model,
                                          model::RecordRows records,
                                          std::size_t body_bytes,
                                          Diagnostics& warnings);

}  // namespace gradmill::rest
