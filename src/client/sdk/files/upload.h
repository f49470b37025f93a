// Uploading local files to the file store.
#pragma once

#include <string>
#include <vector>

#include "client/sdk/files/transfer_progress.h"
#include "client/sdk/link/coordinator_client.h"

namespace gradmill::client {

/// A local file and its name in the store.
struct FileUpload {
  std::string path;
  std::string name;
};

/// Maps each file `directory`/PATH to the name `prefix`/PATH, sorted by name. Throws
/// Error(kInvalidInput) if the directory cannot be read or contains no files.
[[nodiscard]] std::vector<FileUpload> directory_uploads(const std::string& directory,
                                                        const std::string& prefix);

/// Stores a new version of each file, and returns the versions in the order of `files`.
///
/// Chunks are read, hashed and sent on parallel connections, and retried individually, so the
/// upload continues after a failover. Versions appear only after all data is stored, in
/// transactions of up to kFilesPerCallMax files. Throws Error(kInvalidInput) for an invalid name or
/// an unreadable file, Error(kFailed) if a file changes, and the errors of `link`.
std::vector<wire::FileInfo> upload_files(CoordinatorClient& link,
                                         const std::vector<FileUpload>& files,
                                         const TransferCallback& on_progress = {});

}  // namespace gradmill::client
