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
[[nodiscard]] Routes page_routes();
[[nodiscard]] Routes job_prediction_routes();
[[nodiscard]] Routes pretrained_routes();
[[nodiscard]] Routes user_routes();
[[nodiscard]] Routes credential_routes();

/// Returns all routes with their groups set. Thread-safe.
[[nodiscard]] const Routes& all_routes();

/// Returns a response that downloads a stored file. Throws Error(kNotFound).
[[nodiscard]] http::Response send_file(Call& call, const FileRef& ref);

/// Stores the request body as chunks, without committing them. Throws Error or http::HttpError.
[[nodiscard]] FileManifest receive_file(Call& call,
                                        const std::string& name,
                                        std::uint64_t bytes_max);

}  // namespace gradmill::coordinator::web
