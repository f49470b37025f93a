// All operations; each function has a file of its name here.
#pragma once

#include "coordinator/web/route.h"

namespace gradmill::coordinator::web {

[[nodiscard]] Routes data_routes();
[[nodiscard]] Routes file_routes();
[[nodiscard]] Routes job_routes();
[[nodiscard]] Routes model_routes();
[[nodiscard]] Routes monitoring_routes();
[[nodiscard]] Routes node_routes();
[[nodiscard]] Routes open_inference_routes();
[[nodiscard]] Routes page_routes();
[[nodiscard]] Routes prediction_routes();
[[nodiscard]] Routes user_routes();

/// Those above, with their groups. From any thread.
[[nodiscard]] const Routes& all_routes();

/// Stores the request body as chunks, without committing them. Throws Error or http::HttpError.
[[nodiscard]] FileManifest receive_file(Call& call,
                                        const std::string& name,
                                        std::uint64_t bytes_max);

/// Whether the path is of the Open Inference Protocol, which has its own form of errors.
[[nodiscard]] inline bool is_open_inference(std::string_view path) {
  return path == "/v2" || path.starts_with("/v2/");
}

}  // namespace gradmill::coordinator::web
