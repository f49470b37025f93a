// The libraries that run and import pretrained models. All functions are thread-safe.
#pragma once

#include <functional>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

namespace gradmill::model {

/// Identifies the CPU type and library versions, which determine the bits of an embedding. Empty if
/// the libraries are not installed. The first call asks a worker process.
[[nodiscard]] std::string pretrained_runtime();

/// Like pretrained_runtime(), for the libraries that train image networks: the extra `finetune`.
[[nodiscard]] std::string finetune_runtime();

/// Returns those of "landlock" and "seccomp" that workers cannot apply on this machine, or nothing
/// if no worker starts.
[[nodiscard]] std::vector<std::string> missing_sandbox_mechanisms();

/// Throws Error(kInvalidInput) with the install command if finetune_runtime() is empty.
void check_finetune_runtime();

/// Returns whether `source` is hf:OWNER/NAME, a directory or an .onnx file.
[[nodiscard]] bool is_pretrained_source(const std::string& source);

/// Returns a small JPEG of an image, or an empty string if it is unreadable or there is no runtime.
[[nodiscard]] std::string image_thumbnail(std::string_view image);

struct ImportOptions {
  std::vector<std::string> arguments{};  ///< Further options for the importer.
  std::stop_token stop{};
  std::function<void(const std::string& line)> on_message{};
};

/// Runs the importer and returns the path of the model file: `output` or, if that is empty, a file
/// in the user's cache. Throws Error with the importer's message or the install command, or after
/// GRADMILL_IMPORT_TIMEOUT seconds.
std::string import_pretrained(const std::string& source,
                              const std::string& output,
                              const ImportOptions& options);

}  // namespace gradmill::model
