// Listing and deleting stored files. All functions throw the errors of CoordinatorClient::call().
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "client/sdk/link/coordinator_client.h"
#include "protocol/file_name.h"

namespace gradmill::client {

/// Selects stored files. Empty members are ignored.
struct FileFilter {
  std::string prefix{};  ///< A literal prefix of the name.
  std::string glob{};    ///< A shell pattern for the whole name; wildcards also match slashes.
  std::string server{};  ///< A storage server that holds a part of the file.
};

/// Returns the newest version of each matching file, sorted by name. The names are validated, so
/// they are safe to use as relative paths.
[[nodiscard]] std::vector<wire::FileInfo> list_files(CoordinatorClient& link,
                                                     const FileFilter& filter);

/// Returns at most `limit` versions of a file, newest first. The result is empty if there is no
/// such file.
[[nodiscard]] std::vector<wire::FileInfo> list_file_versions(CoordinatorClient& link,
                                                             const std::string& name,
                                                             std::size_t limit = SIZE_MAX);

/// Deletes each NAME or NAME@VERSION, in transactions of kFilesPerCallMax files. Unknown names are
/// ignored.
wire::DeleteFilesResponse delete_files(CoordinatorClient& link, std::span<const std::string> names);

}  // namespace gradmill::client
