// Local copies of stored tables and folders, for code that reads local files.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "client/files/download.h"
#include "pipeline/predict/prediction_input.h"

namespace gradmill::client {

/// Returns the path below `directory` for a copy of the stored file `name`, and creates its parent.
///
/// The copy keeps its base name, which determines file formats and default model names, and its
/// partition directories, which hold values.
[[nodiscard]] std::filesystem::path staged_path(const std::filesystem::path& directory,
                                                const std::string& name);

/// The result of download_input().
struct InputCopy {
  FileRef source;                     ///< Its version is 0 for a directory.
  std::string path;                   ///< The local file or directory.
  std::vector<wire::FileInfo> files;  ///< The versions that were read.
};

/// Copies the stored file or directory `reference` below `directory`.
///
/// IDX images come with their label file, and a directory comes without its hidden files. Throws
/// Error(kNotFound) if nothing matches, and the errors of download_files().
[[nodiscard]] InputCopy download_input(CoordinatorClient& link,
                                       const std::string& reference,
                                       const std::filesystem::path& directory,
                                       const TransferCallback& on_progress = {});

/// If `copy` is a directory, removes from `files` those of its files from which `model` has not
/// read `input`. `source` is its `store:` path, with which the names of images must also start.
void drop_unread_files(std::vector<FileRef>& files,
                       const std::string& source,
                       const std::string& copy,
                       const ServedModel& model,
                       const pipeline::PredictionInput& input);

}  // namespace gradmill::client
