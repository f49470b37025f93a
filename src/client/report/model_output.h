// Saving trained models without overwriting other files by accident.
#pragma once

#include <filesystem>
#include <optional>
#include <string>

#include "base/blob.h"
#include "base/descriptor.h"
#include "ml/training_config.h"
#include "model/formats/model_file.h"

namespace gradmill::client {

/// Validates the --output path for a model before any work starts. An empty path is accepted.
///
/// Throws Error(kInvalidInput) if the path is not writable or has no supported model extension.
void check_model_output(const std::string& path);

/// Validates a model output path with any extension. Throws Error(kInvalidInput) if it is not
/// writable, or is a non-empty file that is not a gradmill model.
void check_guarded_output(const std::string& path);

/// Takes an advisory lock on the directory of `output`, so that concurrent training runs save
/// their models in turn. Closing the descriptor releases the lock. Returns without the lock if
/// it cannot be taken within 10 seconds.
[[nodiscard]] Descriptor lock_parent_directory(const std::filesystem::path& output);

/// Chooses a path for a partially trained model that overwrites nothing: `output` if that is absent
/// or empty, otherwise an unused sibling such as NAME.partial.safetensors. A remote path always
/// gets the sibling, so that a partial model never becomes the newest version of `output`.
[[nodiscard]] std::filesystem::path partial_model_path(const std::filesystem::path& output);

/// Returns NAME.previous.safetensors for the `output` NAME.safetensors.
[[nodiscard]] std::string previous_model_path(std::filesystem::path output);

/// Atomically replaces `output` with `model`, and keeps the former model at previous_model_path().
/// Returns whether there was a former model. If `model` cannot be written, throws Error and changes
/// neither file. The caller checks both paths, and holds the lock of their directory.
[[nodiscard]] bool replace_model_file(const std::string& output, const formats::ModelFile& model);

/// Saves a job's model in a new private temporary directory, as a fallback when writing it has
/// failed. Returns the file's path, or nullopt if this fails too.
[[nodiscard]] std::optional<std::filesystem::path> write_model_to_temp(
    const formats::ModelFile& model);

}  // namespace gradmill::client
