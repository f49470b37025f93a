// Where a served model and its replacements come from.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "model/formats/model_file.h"

namespace gradmill::model_server {

/// A version of the served model.
struct ModelRevision {
  formats::ModelFile file;
  std::string origin;         ///< A path or NAME@VERSION, for messages.
  std::uint32_t version = 0;  ///< If 0, the server counts the versions.
};

/// Returns the model at the first call, and later only if it has changed. Throws Error.
using ModelSource = std::function<std::optional<ModelRevision>()>;

/// Follows the file at `path`, whether it is overwritten, renamed over, or a link that is
/// redirected. Polling works on every file system, unlike inotify. A corrupt file is read once.
[[nodiscard]] ModelSource watch_model_file(const std::string& path);

}  // namespace gradmill::model_server
