// Models into files.
#pragma once

#include <filesystem>
#include <optional>
#include <string>

#include "base/blob.h"
#include "base/descriptor.h"
#include "client/report/report.h"
#include "ml/training_rule.h"
#include "protocol/job_specification.h"

namespace gradmill::client {

/// Refuses a path for a model that could not be written later, or whose ending names no format,
/// before any work is done for it; an empty one is fine. Throws Error(kInvalidInput) naming
/// --output and the path.
void check_model_output(const std::string& path);

/// As check_model_output() for a path of any ending, which may not be a file of somebody else.
void check_guarded_output(const std::string& path);

/// As long as the result lives, no other training chooses a name or writes a model in the folder of
/// `output`. Where the folder cannot be locked within seconds it holds nothing.
[[nodiscard]] Descriptor lock_folder_of(const std::filesystem::path& output);

/// Half a model replaces nothing: `output` if nothing is in it, else a free name beside it.
[[nodiscard]] std::filesystem::path place_of_partial(const std::filesystem::path& output);

/// When the file was last written; the same for all that are not there.
[[nodiscard]] std::filesystem::file_time_type written_at(const std::filesystem::path& file);

/// A whole model replaces none that has come since `output` was written_at() `before`: it then gets
/// a free name beside it.
[[nodiscard]] std::filesystem::path place_of_whole(const std::filesystem::path& output,
                                                   std::filesystem::file_time_type before);

/// Writes the trained model, with the weights of the result's round, in the format that the ending
/// of `path` names. Throws Error(kInvalidInput) naming the file.
void write_model(const std::string& path,
                 const JobSpecification& specification,
                 const FollowedJob& job,
                 const Blob& parameters);

/// As write_model(), but into a new folder among the temporary files, which is this user's alone.
/// Returns the file; nothing if that cannot be written.
[[nodiscard]] std::optional<std::filesystem::path> keep_model(const JobSpecification& specification,
                                                              const FollowedJob& job,
                                                              const Blob& parameters);

}  // namespace gradmill::client
