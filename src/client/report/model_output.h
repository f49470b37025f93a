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
/// Throws Error(kInvalidInput) if the path is not writable, has no supported model extension, or is
/// an existing .npz file that is not a gradmill model.
void check_model_output(const std::string& path);

/// Validates a model output path with any extension. Throws Error(kInvalidInput) if it is not
/// writable, or is a non-empty file that is not a gradmill model.
void check_guarded_output(const std::string& path);

/// Takes an advisory lock on the directory of `output`, so that concurrent training runs do not
/// choose the same file name. Closing the descriptor releases the lock. Returns without the lock if
/// it cannot be taken within 10 seconds.
[[nodiscard]] Descriptor lock_parent_directory(const std::filesystem::path& output);

/// Chooses a path for a partially trained model that overwrites nothing: `output` if that is absent
/// or empty, otherwise an unused sibling such as NAME.partial.safetensors. A `store:` path always
/// gets the sibling, so that a partial model never becomes the newest version of `output`.
[[nodiscard]] std::filesystem::path partial_model_path(const std::filesystem::path& output);

/// Chooses a default path that replaces no model of another table: the first of `output`,
/// NAME.2.safetensors, ... that is unused or has a model of the table with this `fingerprint`.
[[nodiscard]] std::filesystem::path default_model_path(const std::filesystem::path& output,
                                                       const std::string& fingerprint);

/// Returns a file's modification time, or file_time_type::min() if it does not exist.
[[nodiscard]] std::filesystem::file_time_type modification_time(const std::filesystem::path& file);

/// Chooses where to save a fully trained model. Returns `output`, or an unused sibling such as
/// NAME.2.safetensors if another model was saved to `output` during training. `before` is the
/// modification time that `output` had before training.
[[nodiscard]] std::filesystem::path final_model_path(const std::filesystem::path& output,
                                                     std::filesystem::file_time_type before);

/// Saves a job's model in a new private temporary directory, as a fallback when writing it has
/// failed. Returns the file's path, or nullopt if this fails too.
[[nodiscard]] std::optional<std::filesystem::path> write_model_to_temp(
    const formats::ModelFile& model);

}  // namespace gradmill::client
