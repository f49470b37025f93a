// Downloading files from the file store.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "client/sdk/files/catalog.h"
#include "client/sdk/files/transfer_progress.h"

namespace gradmill::client {

/// A stored file and the local path of its copy.
struct FileDownload {
  FileRef file;
  std::string path;
};

/// Maps each matching file PREFIX/PATH to `directory`/PATH. The filter's prefix must be empty or
/// end with a slash. Throws the errors of `link`.
[[nodiscard]] std::vector<FileDownload> directory_downloads(CoordinatorClient& link,
                                                            const FileFilter& filter,
                                                            const std::filesystem::path& directory);

/// Returns the extents of `files`, in order. Throws Error(kNotFound), and the errors of `link`.
[[nodiscard]] std::vector<wire::FileManifest> fetch_manifests(
    CoordinatorClient& link, const std::vector<FileDownload>& files);

/// Copies stored files to local paths, and returns the versions read, in the order of `files`.
///
/// Each chunk is fetched once, on parallel connections, and verified against its SHA-256. Local
/// files are replaced only after all data has arrived. Throws Error(kNotFound) for an unknown file
/// or version, Error(kFailed) for corrupt data, and the errors of PartialFile and `link`.
std::vector<wire::FileInfo> download_files(CoordinatorClient& link,
                                           const std::vector<FileDownload>& files,
                                           const TransferCallback& on_progress = {});

}  // namespace gradmill::client
