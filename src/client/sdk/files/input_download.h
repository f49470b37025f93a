// Local copies of stored tables and folders, for code that reads local files.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "api/local/url_input.h"
#include "client/sdk/files/download.h"
#include "pipeline/predict/prediction_input.h"
#include "protocol/file_name.h"

namespace gradmill::client {

/// The result of download_input().
struct InputCopy {
  std::string name;                   ///< `store:NAME[@VERSION]`, or a url_label().
  std::string path;                   ///< The local file or directory.
  std::vector<wire::FileInfo> files;  ///< The versions of stored files that were read.
};

/// Returns whether download_input() takes `path`.
[[nodiscard]] inline bool is_remote_input(std::string_view path) {
  return path.starts_with(kStoreScheme) || pipeline::is_url(path);
}

/// Copies the stored file or directory, or the URL, `reference` below `directory`. Without AWS
/// credentials of its own, this process reads buckets through the cluster, if it `has_cluster`.
///
/// IDX images come with their label file, and a directory comes without its hidden files. Throws
/// Error(kNotFound) if nothing matches, and the errors of download_files() and copy_url().
[[nodiscard]] InputCopy download_input(CoordinatorClient& link,
                                       const std::string& reference,
                                       const std::filesystem::path& directory,
                                       const pipeline::UrlCopyOptions& options = {},
                                       bool has_cluster = true);

/// If `copy` is a directory, removes from `files` those of its files from which `model` has not
/// read `input`. `source` is its `store:` path, with which the names of images must also start.
void drop_unread_files(std::vector<FileRef>& files,
                       const std::string& source,
                       const std::string& copy,
                       const ServedModel& model,
                       const pipeline::PredictionInput& input);

}  // namespace gradmill::client
