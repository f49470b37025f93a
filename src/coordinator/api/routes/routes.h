// The operations of the HTTP API, with one source file per group.
#pragma once

#include "coordinator/api/route.h"

namespace gradmill::coordinator::web {

[[nodiscard]] Routes data_routes();
[[nodiscard]] Routes evaluation_routes();
[[nodiscard]] Routes file_routes();
[[nodiscard]] Routes job_item_routes();
[[nodiscard]] Routes job_routes();
[[nodiscard]] Routes job_table_routes();
[[nodiscard]] Routes model_routes();
[[nodiscard]] Routes monitoring_routes();
[[nodiscard]] Routes node_routes();
[[nodiscard]] Routes open_inference_routes();
[[nodiscard]] Routes page_routes();
[[nodiscard]] Routes prediction_routes();
[[nodiscard]] Routes pretrained_routes();
[[nodiscard]] Routes user_routes();
[[nodiscard]] Routes credential_routes();

/// Returns all routes with their groups set. Thread-safe.
[[nodiscard]] const Routes& all_routes();
/// Returns whether an inference-only port has `route`: predictions, health, metrics and /docs.
[[nodiscard]] bool is_inference_route(const Route& route);

/// Stores the request body as chunks, without committing them. Throws Error or http::HttpError.
[[nodiscard]] FileManifest receive_file(Call& call,
                                        const std::string& name,
                                        std::uint64_t bytes_max);

/// Predicts a decoded request on the nodes in its `node` parameter, and reserves memory for a
/// response of `response_row_bytes` per row. The caller must have freed its parse tree. Throws
/// http::HttpError(413) if the response would be too large, or as RemotePredictor::predict() does.
[[nodiscard]] Predictions predict_batch(const Call& call,
                                        const TableModel& model,
                                        const model::Batch& batch,
                                        std::size_t body_bytes,
                                        std::uint64_t response_row_bytes);

/// Like predict_batch(), for a JSON response. `records.texts` holds the model's item columns.
[[nodiscard]] Predictions predict_records(const Call& call,
                                          const TableModel& model,
                                          const model::RecordRows& records,
                                          std::size_t body_bytes);

/// Returns whether a path belongs to the Open Inference Protocol, which has its own error format.
[[nodiscard]] inline bool is_open_inference(std::string_view path) {
  return path == "/v2" || path.starts_with("/v2/");
}

}  // namespace gradmill::coordinator::web
